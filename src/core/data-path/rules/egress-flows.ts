/**
 * conntrack translates a flow at its first packet, and each later one renews the entry. So a UDP flow from a fixed port keeps a
 * former source (egress.ts) until its entry is deleted.
 */

/** Source by pod. */
export type Sources = ReadonlyMap<string, string>

/** Takes the output of `nft list map`. */
export function parseSources(output: string): Sources {
  const elements = output.matchAll(/([\da-f.:]+) timeout [^:,]* : ([\da-f.:]+)/g)
  return new Map(Array.from(elements, ([, pod = '', address = '']) => [pod, address]))
}

/** A pod whose source has changed. */
export interface SourceChange {
  /** Undefined: the network plugin decides. */
  readonly source: string | undefined
  /** Addresses of Services that it had before. */
  readonly former: readonly string[]
}

export interface StaleFlows {
  readonly pod: string
  /** As the other host sees it. */
  readonly source: string
}

/** Takes the output of `conntrack -L`, and the changes by pod. Returns each pair once. */
export function findStaleFlows(
  output: string,
  changes: ReadonlyMap<string, SourceChange>,
): StaleFlows[] {
  const found = new Map<string, StaleFlows>()
  const entries = output.matchAll(/ src=(\S+) dst=(\S+) .* src=(\S+) dst=(\S+) /g)
  for (const [, pod = '', host, replier, source = ''] of entries) {
    const change = changes.get(pod)
    // Another replier: the flow goes to a Service.
    if (!change || host !== replier || source === change.source) continue
    if (change.source !== undefined || change.former.includes(source)) {
      found.set(`${pod} ${source}`, { pod, source })
    }
  }
  return [...found.values()]
}
