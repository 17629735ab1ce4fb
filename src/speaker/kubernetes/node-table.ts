/** Nodes of the cluster. Most changes do not matter here: heartbeats change Node objects every few seconds. */
import { isDeepStrictEqual } from 'node:util'
import type { Config, Node } from '../../core/config/model.ts'
import { EXCLUDE_LABEL } from '../../core/election/candidates/eligibility.ts'
import { matchNode } from '../../core/election/candidates/selected-nodes.ts'

export class NodeTable {
  readonly #byName = new Map<string, Node>()
  #list: readonly Node[] | undefined
  readonly #hasCordonFlag: boolean
  #cordonFlagsDiffer = false

  /** `hasCordonFlag`: this speaker has `--release-cordoned`. */
  constructor(hasCordonFlag: boolean) {
    this.#hasCordonFlag = hasCordonFlag
  }

  /** All speakers must elect alike, so the flag has no effect while only some of their pods have it, as during the switch from MetalLB. */
  get releasesCordoned(): boolean {
    return this.#hasCordonFlag && !this.#cordonFlagsDiffer
  }

  /** Returns whether candidates can change. */
  setCordonFlagsDiffer(differ: boolean): boolean {
    const before = this.releasesCordoned
    this.#cordonFlagsDiffer = differ
    return before !== this.releasesCordoned && this.list.some((it) => it.cordoned)
  }

  get byName(): ReadonlyMap<string, Node> {
    return this.#byName
  }

  /** The same until a node changes: what the Services have in common is computed once for each list. */
  get list(): readonly Node[] {
    return (this.#list ??= [...this.#byName.values()])
  }

  /** Frees what has been computed for the list, such as the nodes of selectors that no longer exist. */
  renewList(): void {
    this.#list = undefined
  }

  /** Returns what the change can do with `config`: nothing, match other selectors, or change candidates. */
  set(
    name: string,
    node: Node | undefined,
    config: Config | undefined,
  ): 'nothing' | 'selectors' | 'candidates' {
    const previous = this.#byName.get(name)
    if (isDeepStrictEqual(previous, node)) return 'nothing'
    if (node) this.#byName.set(name, node)
    else this.#byName.delete(name)
    this.#list = undefined
    return previous && node && config && isAlike(previous, node, config)
      ? 'selectors'
      : 'candidates'
  }
}

/** Compares what candidates and data path depend on: most labels of a node do not matter, but change often. */
const isAlike = (a: Node, b: Node, { l2Advertisements }: Config): boolean =>
  isDeepStrictEqual(relevantPart(a), relevantPart(b)) &&
  l2Advertisements.every(
    (it) =>
      it.nodeSelectors.length + it.preferredNodeSelectors.length === 0 ||
      isDeepStrictEqual(matchNode(it, a), matchNode(it, b)),
  )

const relevantPart = (node: Node): unknown => [
  node.addresses,
  node.podCidrs,
  node.networkUnavailable,
  node.cordoned ?? false,
  Object.hasOwn(node.labels, EXCLUDE_LABEL),
]
