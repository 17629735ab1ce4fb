/**
 * Nodes that answer again after a failure. The dashboard cannot ask the speakers, and a returned node takes no address during
 * its hold-down. With `--dead-nodes`, there is an earlier sign: its monitors withdraw their reports.
 */
import * as z from 'zod'
import { labels } from '../../core/config/crd/schema.ts'
import { parseReport } from '../../core/node-failure/report.ts'

const annotated = z.object({ metadata: z.object({ annotations: labels }) })

export class ReturnedNodes {
  /** Dead nodes, by the key of the ConfigurationState that reports them. */
  readonly #reports = new Map<string, readonly string[]>()
  readonly #withdrawn = new Set<string>()

  get all(): ReadonlySet<string> {
    return this.#withdrawn.difference(new Set([...this.#reports.values()].flat()))
  }

  put(key: string, configurationState: unknown): void {
    const annotations = annotated.safeParse(configurationState).data?.metadata.annotations
    const dead = parseReport(annotations ?? {})?.nodes.map(({ node }) => node) ?? []
    for (const node of this.#reports.get(key) ?? []) this.#withdrawn.add(node)
    for (const node of dead) this.#withdrawn.delete(node)
    this.#reports.set(key, dead)
  }

  /** A deleted report says nothing about its nodes. */
  remove(key: string): void {
    this.#reports.delete(key)
  }
}
