/** Versions of the software in the lab. */

export const KUBERNETES_VERSIONS = [
  'v1.31.14',
  'v1.32.13',
  'v1.33.13',
  'v1.34.4',
  'v1.35.12',
  'v1.36.8',
  'v1.37.4',
  'v1.38.0',
] as const

/** Returns the version of Kubernetes for a minor version such as `1.34`. Throws if the lab does not support it. */
export function kubernetesVersion(minor: string): string {
  const version = KUBERNETES_VERSIONS.find((it) => it.startsWith(`v${minor}.`))
  if (version !== undefined) return version
  const minors = KUBERNETES_VERSIONS.map((it) => /\d+\.\d+/.exec(it)?.[0])
  throw new Error(`K8S: expected ${minors.join(', ')}, got "${minor}"`)
}

/** `make test K8S=1.31` */
export const KUBERNETES_VERSION = kubernetesVersion(process.env['K8S'] || '1.34')
export const KUBERNETES_MINOR = Number(KUBERNETES_VERSION.split('.')[1])
/**
 * The version of Debian 13. The API server serves consistent reads from its watch cache only with
 * the progress notifications of 3.4.31, 3.5.13 or newer, and Debian 12 has 3.4.23.
 */
export const ETCD_VERSION = 'v3.5.16'
/** The version of MetalLB 0.16.2. */
export const FRR_K8S_VERSION = 'v0.0.27'
