/** After a boot of the node, kube-proxy starts together with the speaker, and has no rules at first. */

const BOOT_S = 300
const KUBE_PROXY_START_MS = 10_000

export const isAfterBoot = (uptimeS: number): boolean => uptimeS < BOOT_S

/** Returns the time from the start of the speaker to its first routes. */
export const routeDelayMs = (hasJustBooted: boolean): number =>
  hasJustBooted ? KUBE_PROXY_START_MS : 0
