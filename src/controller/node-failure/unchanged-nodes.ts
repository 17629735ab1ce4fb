/** Records the return of failed nodes whose pods stayed ready. endpoint-remover.ts records that of the others. */
import type { NodeFailureInput } from '../../core/node-failure/action.ts'
import type { ClusterView } from './cluster-view.ts'
import type { NodeReturnDeps } from './node-return.ts'

const CHECK_MS = 1000

export interface UnchangedNodesDeps extends Pick<NodeReturnDeps, 'clock' | 'failures' | 'signal'> {
  readonly view: Pick<ClusterView, 'node' | 'readyMs'>
  readonly record: (action: NodeFailureInput) => void
}

export class UnchangedNodes {
  readonly #deps: UnchangedNodesDeps
  readonly #nodes = new Set<string>()

  constructor(deps: UnchangedNodesDeps) {
    this.#deps = deps
  }

  add(node: string): void {
    if (this.#nodes.has(node)) return
    this.#nodes.add(node)
    this.#check(node)
  }

  delete(node: string): void {
    this.#nodes.delete(node)
  }

  #check(node: string): void {
    const { clock, failures, record, signal, view } = this.#deps
    if (signal.aborted || !this.#nodes.has(node) || !view.node(node)) return this.delete(node)
    if (failures.reports.nodes.has(node) || view.readyMs(node) === undefined) {
      clock.after(CHECK_MS, () => this.#check(node))
      return
    }
    this.delete(node)
    record({ action: 'restored', node })
  }
}
