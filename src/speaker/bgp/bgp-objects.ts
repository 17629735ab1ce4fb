/**
 * Watches the BGP objects. A node without a BGPPeer and without communities watches only BGPPeers and
 * BGPAdvertisements: the other kinds do not concern it.
 */
import { InformerGroup } from '../../adapters/kubernetes/informer-group.ts'
import type { SessionOf } from '../../core/bgp/carried-routes.ts'
import { selectsNode } from '../../core/bgp/node-config.ts'
import { findReportedSession, toReportedSessions } from '../../core/bgp/peer-status.ts'
import type { ReportedSessions } from '../../core/bgp/peer-status.ts'
import { bgpAdvertisementSpec } from '../../core/config/crd/bgp-advertisement.ts'
import { bgpPeerSpec, bgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'
import type { BgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'
import type { Labels } from '../../core/config/label-selector.ts'
import type { BgpObjects } from '../../core/config/parse/bgp.ts'
import { parseObject } from '../../core/config/parse/object.ts'
import { memoize } from '../../core/memoize.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import type { KubeObject, Resource, Store } from '../../ports/cluster.ts'
import { BFD_PROFILES, BGP_ADVERTISEMENTS, BGP_PEERS, COMMUNITIES } from '../../ports/resources.ts'
import { watchPasswordSecrets } from './password-secrets.ts'

export class WatchedBgpObjects {
  readonly #informers: InformerGroup
  readonly #watch: (resource: Resource) => Store
  readonly #peers: Store
  readonly #advertisements: Store
  readonly #readSecrets: ReturnType<typeof watchPasswordSecrets> | undefined
  #others: { readonly profiles: Store; readonly communities: Store } | undefined

  /** `onChange`: call `read` again. */
  constructor(
    deps: ClusterDeps,
    { namespace, readsPasswords }: { readonly namespace: string; readonly readsPasswords: boolean },
    onChange: () => void,
  ) {
    this.#informers = new InformerGroup(deps, onChange)
    this.#watch = (resource) => this.#informers.watch(resource, { namespace }, () => undefined)
    this.#peers = this.#informers.watch(BGP_PEERS, { namespace }, () => {
      // `readStatuses` must not wait for a kind that the speaker cannot list.
      if (!this.#informers.synced) onChange()
    })
    this.#advertisements = this.#watch(BGP_ADVERTISEMENTS)
    if (readsPasswords) this.#readSecrets = watchPasswordSecrets(deps, namespace, onChange)
  }

  /** By name of the BGPPeer. */
  get sessions(): ReadonlyMap<string, ReportedSessions | undefined> {
    return new Map([...this.#statuses].map(([name, it]) => [name, it && toReportedSessions(it)]))
  }

  /** Looks sessions up in the statuses that the BGPPeers have now. */
  get sessionOf(): SessionOf {
    const statuses = this.#statuses
    return (node, peer) => findReportedSession(statuses.get(peer) ?? {}, node)
  }

  get #statuses() {
    return new Map(list(this.#peers).map((it) => [it.metadata.name, statusOf(it)]))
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

const hasCommunities = (object: unknown): boolean =>
  !!parseObject('BGPAdvertisement', bgpAdvertisementSpec.prefault({}), object, [])?.spec.communities
    ?.length

const secretNameOf = (object: unknown): string[] => {
  const name = parseObject('BGPPeer', bgpPeerSpec, object, [])?.spec.passwordSecret?.name
  return name ? [name] : []
}
