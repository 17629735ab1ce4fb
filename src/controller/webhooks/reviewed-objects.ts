/** Watches the objects that reviews are compared with, and reports their changes to the webhook thread. */
import type { SharedInformers } from '../../adapters/kubernetes/shared-informers.ts'
import { delay } from '../../adapters/process/delay.ts'
import { toReviewedService } from '../../core/admission/reviewed-service.ts'
import { parsePluginPeers } from '../../core/bgp/plugin-peers.ts'
import { PEER_KINDS } from '../../core/cluster-objects/other-programs.ts'
import { parseNode, parseServiceCidr } from '../../core/config/kubernetes-objects.ts'
import { readSubnetsAnnotation } from '../../core/config/subnets-annotation.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Clock } from '../../ports/clock.ts'
import type { KubeObject, Resource, Store } from '../../ports/cluster.ts'
import { withParsed } from '../../ports/cluster.ts'
import {
  BFD_PROFILES,
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  COMMUNITIES,
  CONFIGURATION_STATES,
  EIPS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  NAMESPACES,
  NODES,
  OPENELB_BGP_CONFS,
  OPENELB_BGP_PEERS,
  SERVICES,
  SERVICE_CIDRS,
} from '../../ports/resources.ts'
import type { KnownKind, KnownObject } from './messages.ts'

interface Source {
  readonly resource: Resource
  /** Returns what reviews need of the object. */
  readonly select: (object: KubeObject) => unknown
  /** Watched as well, once the API server has said that it does not serve `resource`. */
  readonly fallback?: Source | undefined
}

const toPeerSource = ([resource, ...others]: readonly Resource[]): Source | undefined =>
  resource && {
    resource,
    select: (object) => parsePluginPeers(resource.kind, object),
    fallback: toPeerSource(others),
  }

/** A kind that is not served causes no change, so its store is polled: before its first list, and after it. */
const POLL_MS = { unlisted: 1000, listed: 60_000 }

const configuration = (resource: Resource): Source => ({
  resource,
  select: ({ metadata, spec }) => ({ metadata, spec }),
})

const SOURCES: Readonly<Record<KnownKind, Source | Source[]>> = {
  IPAddressPool: {
    resource: IP_ADDRESS_POOLS,
    select({ metadata, spec, status }) {
      // A part of the addresses (core/config/parse/pool-prefix.ts).
      const { prefix } = (status ?? {}) as { readonly prefix?: unknown }
      return { metadata, spec, status: { prefix } }
    },
  },
  L2Advertisement: configuration(L2_ADVERTISEMENTS),
  BGPAdvertisement: configuration(BGP_ADVERTISEMENTS),
  BGPPeer: configuration(BGP_PEERS),
  BFDProfile: configuration(BFD_PROFILES),
  Community: configuration(COMMUNITIES),
  nodes: { resource: NODES, select: ({ metadata }) => metadata.labels ?? {} },
  nodeAddresses: {
    resource: NODES,
    select: (node) => parseNode(node)?.addresses.map(formatIp) ?? [],
  },
  nodeSubnets: {
    resource: CONFIGURATION_STATES,
    select: ({ metadata }) => readSubnetsAnnotation(metadata.annotations),
  },
  serviceCidrs: { resource: SERVICE_CIDRS, select: parseServiceCidr },
  pluginPeers: PEER_KINDS.flatMap((versions) => toPeerSource(versions) ?? []),
  services: { resource: SERVICES, select: toReviewedService },
  namespaces: {
    resource: NAMESPACES,
    select: ({ metadata: { name, labels = {} } }) => ({ name, labels }),
  },
  Eip: configuration(EIPS),
  BgpConf: configuration(OPENELB_BGP_CONFS),
  BgpPeer: configuration(OPENELB_BGP_PEERS),
}

const OPENELB_KINDS: readonly KnownKind[] = ['Eip', 'BgpConf', 'BgpPeer']
/** Kubernetes serves ServiceCIDRs from 1.33 on, and a cluster has the kinds of one network plugin at most. */
const OPTIONAL_KINDS: readonly KnownKind[] = ['serviceCidrs', 'pluginPeers']
/** The webhooks do not wait for these kinds. */
const ONLY_FOR_WARNINGS: readonly KnownKind[] = [
  ...OPTIONAL_KINDS,
  'nodeSubnets',
  'services',
  'namespaces',
]

/** Objects of different sources can have the same name. */
const keyIn = ({ resource }: Source, key: string): string =>
  `${resource.kind}/${resource.version}/${key}`

export class ReviewedObjects {
  readonly kinds: readonly KnownKind[]
  readonly #watches: { readonly of: KnownKind; readonly source: Source; readonly store: Store }[] =
    []
  /** Takes each change. */
  onChange: (object: KnownObject) => void = () => undefined

  constructor(
    {
      informers,
      clock,
    }: { readonly informers: Pick<SharedInformers, 'watch'>; readonly clock: Clock },
    { namespace, openelb }: { readonly namespace: string; readonly openelb: boolean },
    signal: AbortSignal,
  ) {
    this.kinds = (Object.keys(SOURCES) as KnownKind[]).filter(
      (kind) => openelb || !OPENELB_KINDS.includes(kind),
    )
    const watch = async (of: KnownKind, source: Source): Promise<void> => {
      const { resource, select, fallback } = source
      const scope = resource.namespaced && resource !== SERVICES ? { namespace } : {}
      const options = OPTIONAL_KINDS.includes(of) ? { optional: true } : scope
      const onChange = withParsed(select, (key, object) =>
        this.onChange({ of, key: keyIn(source, key), object }),
      )
      const store = informers.watch(resource, options, onChange, signal)
      this.#watches.push({ of, source, store })
      if (!fallback) return
      while (!store.missing && !signal.aborted)
        await delay(clock, store.synced ? POLL_MS.listed : POLL_MS.unlisted, signal)
      if (!signal.aborted) await watch(of, fallback)
    }
    for (const of of this.kinds) for (const source of [SOURCES[of]].flat()) void watch(of, source)
  }

  /** A kind without a CRD has no objects: the CRDs can be older than this program. */
  get synced(): boolean {
    return this.#watches.every(
      ({ of, store }) => store.synced || store.missing || ONLY_FOR_WARNINGS.includes(of),
    )
  }

  /** Returns all objects. */
  list(): readonly KnownObject[] {
    return this.#watches.flatMap(({ of, source, store }) =>
      [...store.objects].map(([key, object]) => ({
        of,
        key: keyIn(source, key),
        object: source.select(object),
      })),
    )
  }
}
