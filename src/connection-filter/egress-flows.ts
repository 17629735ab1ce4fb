/** Ends the UDP flows of pods whose source has changed (core/data-path/rules/egress-flows.ts). Runs `nft` and `conntrack`. */
import { EGRESS_MAP } from '../core/data-path/rules/egress.ts'
import type { EgressSource } from '../core/data-path/rules/egress.ts'
import { findStaleFlows, parseSources } from '../core/data-path/rules/egress-flows.ts'
import type { SourceChange, Sources } from '../core/data-path/rules/egress-flows.ts'
import { FAMILIES, TABLE, isOf } from '../core/data-path/rules/tables.ts'
import type { Family } from '../core/data-path/rules/tables.ts'
import type { Log } from '../ports/log.ts'
import { deleteConntrackEntries, runTool } from './run-tool.ts'

const UDP = { ip: ['-f', 'ipv4', '-p', 'udp'], ip6: ['-f', 'ipv6', '-p', 'udp'] } as const

export class EgressFlows {
  readonly #log: Log
  /** Of the last write of this process. */
  #sources: Sources | undefined
  /** Pods whose flows are not checked yet, each with its former sources. */
  #pending = new Map<string, readonly string[]>()

  constructor(log: Log) {
    this.#log = log
  }

  /** Records which sources `write` changes. Rejects if it does. */
  async record(egress: readonly EgressSource[], write: () => Promise<void>): Promise<void> {
    const sources = new Map(egress.map(({ pod, address }) => [pod, address]))
    // Elements expire, and outlive this process.
    const isUnused = this.#sources?.size === 0 && sources.size === 0
    const inKernel = isUnused ? sources : await readSources()
    await write()
    for (const before of [inKernel, this.#sources ?? inKernel]) {
      for (const pod of new Set([...before.keys(), ...sources.keys()])) {
        const former = before.get(pod)
        if (former !== sources.get(pod)) this.#add(pod, former === undefined ? [] : [former])
      }
    }
    this.#sources = sources
  }

  /** Never rejects. After a failure, the next call tries again. */
  async deleteStale(): Promise<void> {
    const pending = [...this.#pending]
    this.#pending = new Map()
    for (const family of FAMILIES) {
      const pods = pending.filter(([pod]) => isOf(family)(pod))
      const error = pods.length > 0 ? await this.#delete(family, pods) : undefined
      if (error === undefined) continue
      for (const [pod, former] of pods) {
        this.#log.warn('conntrack-delete-failed', { address: pod, error })
        this.#add(pod, former)
      }
    }
  }

  /** Returns the error, if any. */
  async #delete(
    { family }: Family,
    pods: readonly (readonly [pod: string, former: readonly string[]])[],
  ): Promise<string | undefined> {
    const { code, output } = await runTool('conntrack', ['-L', ...UDP[family]])
    if (code !== 0) return output
    const changes = new Map<string, SourceChange>(
      pods.map(([pod, former]) => [pod, { source: this.#sources?.get(pod), former }]),
    )
    for (const { pod, source } of findStaleFlows(output, changes)) {
      const filter = [...UDP[family], '--src', pod, '--reply-dst', source]
      const error = await deleteConntrackEntries(filter)
      if (error !== undefined) return error
    }
    return undefined
  }

  #add(pod: string, former: readonly string[]): void {
    this.#pending.set(pod, [...new Set([...(this.#pending.get(pod) ?? []), ...former])])
  }
}

/** Returns none without the tables. */
async function readSources(): Promise<Sources> {
  const lists = await Promise.all(
    FAMILIES.map(({ family }) => runTool('nft', ['list', 'map', family, TABLE, EGRESS_MAP])),
  )
  return parseSources(lists.map(({ output }) => output).join('\n'))
}
