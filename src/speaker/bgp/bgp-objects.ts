/**
 * Watches the BGP objects. A node without a BGPPeer and without communities watches only BGPPeers and
 * BGPAdvertisements: the other kinds do not concern it.
 */
import { InformerGroup } from '../../adapters/kubernetes/informer-group.ts'
import { specChanges } from '../../adapters/kubernetes/spec-changes.ts'
import type { Steps } from '../../core/steps.ts'
import { selectsNode } from '../../core/bgp/node-config.ts'
import { bgpAdvertisementSpec } from '../../core/config/crd/bgp-advertisement.ts'
import { bgpPeerSpec, bgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'
import type { BgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'
import type { Labels } from '../../core/config/label-selector.ts'
import { parseBgp } from '../../core/config/parse/bgp.ts'
import type { BgpObjects } from '../../core/config/parse/bgp.ts'
import { parseObject } from '../../core/config/parse/object.ts'
import { memoize } from '../../core/memoize.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import type { KubeObject, Resource, Store } from '../../ports/cluster.ts'
import { BFD_PROFILES, BGP_ADVERTISEMENTS, BGP_PEERS, COMMUNITIES } from '../../ports/resources.ts'
import { watchPasswordSecrets } from './password-secrets.ts'

/** By name of the BGPPeer. */
type Statuses = ReadonlyMap<string, BgpPeerStatus | undefined>

export class WatchedBgpObjects {
  readonly #informers: InformerGroup
  readonly #watch: (resource: Resource) => Store
  readonly #peers: Store
  readonly #advertisements: Store
  readonly #readSecrets: ReturnType<typeof watchPasswordSecrets> | undefined
  #version = 0
  /** Undefined after a change. */
  #statuses: Statuses | undefined
  #others: { readonly profiles: Store; readonly communities: Store } | undefined

  /** `onChange`: the objects or their statuses have changed. */
  constructor(
    deps: ClusterDeps,
    { namespace, readsPasswords }: { readonly namespace: string; readonly readsPasswords: boolean },
    onChange: () => void,
  ) {
    this.#informers = new InformerGroup(deps, onChange)
    this.#watch = (resource) =>
      this.#informers.watch(resource, { namespace }, () => this.#version++)
    const isSpecChange = specChanges()
    this.#peers = this.#informers.watch(BGP_PEERS, { namespace }, (change) => {
      this.#statuses = undefined
      if (isSpecChange(change)) this.#version++
      // `readStatuses` must not wait for a kind that the speaker cannot list.
      if (!this.#informers.synced) onChange()
    })
    this.#advertisements = this.#watch(BGP_ADVERTISEMENTS)
    if (!readsPasswords) return
    this.#readSecrets = watchPasswordSecrets(deps, namespace, () => {
      this.#version++
      onChange()
    })
  }

  /** Rises with each change of what `read` returns, except for the statuses. */
  get version(): number {
    return this.#version
  }

  /** The identical map until a BGPPeer changes. */
  get statuses(): Statuses {
    return (this.#statuses ??= new Map(
      list(this.#peers).map((it) => [it.metadata.name, statusOf(it)]),
    ))
  }

  /** Parses the objects one by one, and keeps the results for `parseBgp`: at the start, thousands would take one long turn. */
  *parseEach(): Steps {
    for (const [field, store] of [
      ['bgpPeers', this.#peers],
      ['bgpAdvertisements', this.#advertisements],
    ] as const) {
      for (const object of list(store)) {
        parseBgp({ [field]: [object] }, [], [])
        selectsNode(object, {})
        yield
      }
    }
  }

  /** Returns the status of each BGPPeer that selects a node with these labels, by name; undefined if they are not listed yet. */
  readStatuses(labels: Labels): ReadonlyMap<string, BgpPeerStatus> | undefined {
    if (!this.#peers.synced) return undefined
    const ofNode = list(this.#peers).filter((object) => selectsNode(object, labels))
    return new Map(ofNode.map((it) => [it.metadata.name, statusOf(it) ?? {}]))
  }

  /**
   * Returns the peers and advertisements of all nodes, and what those for a node with these labels refer to; undefined
   * if some are not listed yet.
   */
  read(labels: Labels): Omit<BgpObjects, 'nodes'> | undefined {
    if (!this.#informers.synced) return undefined
    const bgpPeers = list(this.#peers)
    const ofNode = bgpPeers.filter((object) => selectsNode(object, labels))
    // Also without a BGPPeer: it ends the watches of Secrets that are no longer named.
    const secrets = this.#readSecrets?.(new Set(ofNode.flatMap(secretNameOf)))
    // MetalLB reports the mistakes of advertisements also without a BGPPeer.
    const bgpAdvertisements = list(this.#advertisements)
    if (ofNode.length === 0 && !bgpAdvertisements.some(hasCommunities)) {
      return { bgpPeers, bgpAdvertisements }
    }
    this.#others ??= {
      profiles: this.#watch(BFD_PROFILES),
      communities: this.#watch(COMMUNITIES),
    }
    if (!this.#informers.synced || (this.#readSecrets && !secrets)) return undefined
    return {
      bgpPeers,
      bgpAdvertisements,
      bfdProfiles: list(this.#others.profiles),
      communities: list(this.#others.communities),
      secrets,
    }
  }
}

const list = ({ objects }: Store) => [...objects.values()]

const statusOf = memoize(({ status }: KubeObject) => bgpPeerStatus.safeParse(status).data)

const advertisementSpec = bgpAdvertisementSpec.prefault({})

const hasCommunities = memoize(
  (object: KubeObject) =>
    !!parseObject('BGPAdvertisement', advertisementSpec, object, [])?.spec.communities?.length,
)

const secretNameOf = (object: unknown): string[] => {
  const name = parseObject('BGPPeer', bgpPeerSpec, object, [])?.spec.passwordSecret?.name
  return name ? [name] : []
}
