/** Connects the checks of the path from a client to the pods and back (core/diagnosis/path-warnings.ts). */
import { poolsAt } from '../../core/config/pool-index.ts'
import { findProxiedPort } from '../../core/config/proxied-ports.ts'
import { buildSubnetsAnnotation } from '../../core/config/subnets-annotation.ts'
import { hasSubnet } from '../../core/data-path/plan/egress-interfaces.ts'
import type { NodeNetworks } from '../../core/data-path/plan/egress-interfaces.ts'
import {
  explainDetour,
  explainNoNeighbors,
  explainUnanswered,
} from '../../core/diagnosis/path-warnings.ts'
import {
  RequestEvidence,
  SUBNET_REASONS,
  findKnownSubnets,
  findSubnetProblem,
} from '../../core/diagnosis/subnets.ts'
import type { SubnetProblem, SuspectAddress } from '../../core/diagnosis/subnets.ts'
import { memoize } from '../../core/memoize.ts'
import type { AnnouncedAddress } from '../../core/net/announced-addresses.ts'
import { rangeContains, rangesOverlap } from '../../core/net/ip-range.ts'
import type { IpRange } from '../../core/net/ip-range.ts'
import { parseIp, sameIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { formatAdvice } from '../../core/reasons/advice.ts'
import type { Advice } from '../../core/reasons/advice.ts'
import type { BgpAnnouncer } from '../bgp/bgp-announcer.ts'
import type { BgpReporter } from '../bgp/bgp-reporter.ts'
import type { SpeakerDeps } from '../deps.ts'
import type { AddressMonitor } from '../diagnostics/address-monitor.ts'
import { ReturnPathMonitor } from '../diagnostics/return-path-monitor.ts'
import type { ServiceWarnings } from '../diagnostics/service-warnings.ts'
import type { ServiceReporter } from '../kubernetes/service-reporter.ts'
import type { ServiceWithEndpoints } from '../kubernetes/service-table.ts'
import type { UnannouncedServices } from '../kubernetes/unannounced-services.ts'
import type { MainContext } from './context.ts'

interface Features {
  readonly warnings: Pick<ServiceWarnings, 'add'>
  readonly addressMonitor: Pick<AddressMonitor, 'unanswered'>
  readonly serviceReporter: Pick<ServiceReporter, 'announcedAddresses' | 'listedInterfaces'>
  readonly unannounced: Pick<UnannouncedServices, 'withoutLayer2'>
  readonly bgp: Pick<BgpAnnouncer, 'explainUnannounced' | 'isAnnounced'>
  readonly routed: Pick<BgpReporter, 'addresses'>
}

export function startPathChecks(deps: SpeakerDeps, context: MainContext, features: Features): void {
  startNeighborCheck(deps, context, features)
  startSubnetCheck(deps, context, features)
  startPodCheck(deps, context, features)
  startReturnPathCheck(deps, context, features)
}

const toMessages = (
  services: Iterable<string>,
  explain: (service: string) => Advice | undefined,
): Map<string, string> =>
  new Map(
    [...services].flatMap((service) => {
      const advice = explain(service)
      return advice ? [[service, formatAdvice(advice)] as const] : []
    }),
  )

function startNeighborCheck(
  { host, options }: SpeakerDeps,
  { changes, table }: MainContext,
  { warnings, unannounced, bgp }: Features,
): void {
  const self = options.node
  let members: readonly string[] = []
  changes.on('members', (all) => (members = all.map(({ name }) => name).sort()))
  // One report is enough. The Node objects have no addresses of a second network.
  const isFirstIn = (subnet: IpRange) => {
    const isIn = (name: string) =>
      table.nodes.get(name)?.addresses.some((ip) => rangeContains(subnet, ip))
    return (members.find(isIn) ?? members[0] ?? self) === self
  }
  warnings.add('L2AdvertisementMissing', function* () {
    const messages = new Map<string, string>()
    if (unannounced.withoutLayer2.size === 0) return messages
    const ranges = [...(table.config?.pools.values() ?? [])].flatMap((pool) => pool.ranges)
    const subnets = host
      .listInterfaceAddresses()
      .filter(hasSubnet)
      .map(({ subnet }) => subnet)
      .filter((subnet) => ranges.some((it) => rangesOverlap(it, subnet)) && isFirstIn(subnet))
    for (const key of subnets.length > 0 ? unannounced.withoutLayer2 : []) {
      const advice = explainNoNeighbors(table.addressesOf(key), subnets)
      if (advice && bgp.explainUnannounced(key).state === 'announced')
        messages.set(key, formatAdvice(advice))
      yield
    }
    return messages
  })
}

function startSubnetCheck(
  { host, options, threads }: SpeakerDeps,
  { changes, table, configurationState }: MainContext,
  { warnings, serviceReporter, bgp }: Features,
): void {
  const evidence = new RequestEvidence()
  let interfaces: NodeNetworks['interfaces'] = []
  // The same subnets give the same problems, and those the same texts.
  const subnetsOf = memoize((all: typeof interfaces) =>
    memoize((nodeAddresses: readonly Ip[]) => findKnownSubnets(all, nodeAddresses)),
  )
  const format = memoize(formatAdvice)
  const findPool = (service: string, ip: Ip) => {
    const pools = table.config ? poolsAt(table.config.pools, ip) : []
    if (pools.length < 2) return pools[0]
    return table.addressesOf(service).find((it) => sameIp(it.ip, ip))?.pool
  }
  changes
    .on('requestCounts', (vips) => evidence.count(vips))
    .on('interfaces', (names) => {
      interfaces = host.listInterfaceAddresses().filter(({ name }) => names.includes(name))
      const subnets = findKnownSubnets(interfaces, [])
      configurationState.annotate(buildSubnetsAnnotation(subnets.map(({ subnet }) => subnet)))
    })
  const findSuspects = () => {
    const subnets = subnetsOf(interfaces)(table.nodes.get(options.node)?.addresses ?? [])
    const all: (SuspectAddress & { service: string; problem: SubnetProblem })[] = []
    for (const { service, ip, parsed, interfaces: listed } of serviceReporter.announcedAddresses) {
      if (bgp.isAnnounced(service)) continue
      const problem = findSubnetProblem(parsed, () => findPool(service, parsed), listed, subnets)
      if (problem)
        all.push({ reason: problem.reason, remedy: problem.remedy, problem, service, ip })
    }
    const suspects = evidence.select(all)
    // The answer comes before the next round, and a warning needs two.
    if (suspects.length > 0) threads.toPacket({ kind: 'counters' })
    return suspects
  }
  let suspects: ReturnType<typeof findSuspects> = []
  for (const reason of SUBNET_REASONS) {
    warnings.add(reason, () => {
      if (reason === SUBNET_REASONS[0]) suspects = findSuspects()
      const its = suspects.filter((it) => it.reason === reason)
      return new Map(its.map((it) => [it.service, format(it.problem)]))
    })
  }
}

function startPodCheck(
  { options }: SpeakerDeps,
  { table }: MainContext,
  { warnings, addressMonitor }: Features,
): void {
  warnings.add('EndpointsUnreachable', () => {
    const ips = new Map([...addressMonitor.unanswered].map(([ip, key]) => [key, ip]))
    return toMessages(ips.keys(), (key) => {
      const found = table.find(key)
      const checked = findPort(found, ips.get(key) ?? '')
      return found && checked && explainUnanswered(options.node, found.service, checked.endpoints)
    })
  })
}

function findPort(found: ServiceWithEndpoints | undefined, address: string, only?: number) {
  const ip = parseIp(address)
  return found && ip && findProxiedPort(found.service, found.endpoints, ip, only)
}

function startReturnPathCheck(
  { clock, host, options }: SpeakerDeps,
  { changes, table }: MainContext,
  { warnings, addressMonitor, serviceReporter, routed }: Features,
): void {
  let names: readonly string[] = []
  changes.on('interfaces', (all) => (names = all))
  let announced: readonly AnnouncedAddress[] = []
  // Only a node with a second network sees connections.
  const byAddress = memoize((all: typeof announced) => Map.groupBy(all, ({ ip }) => ip))
  const isServed = (ip: string, port: number) =>
    (byAddress(announced).get(ip) ?? []).some(({ service: key }) => {
      const found = table.find(key)
      const { endpoints = [] } = findPort(found, ip, port) ?? {}
      const isLocal = found?.service.externalTrafficPolicy === 'Local'
      return endpoints.some(({ nodeName }) => !isLocal || nodeName === options.node)
    })
  const monitor = new ReturnPathMonitor({ clock, host, isServed })
  warnings.add('AsymmetricRouting', () => {
    const byBgp = routed.addresses.map((it) => {
      const listed = serviceReporter.listedInterfaces(it.service)
      // No L2Advertisement limits an address that only BGP announces.
      return listed === 'all' || listed.length === 0 ? it : { ...it, interfaces: listed }
    })
    announced = serviceReporter.announcedAddresses.concat(byBgp)
    const podCidrs = table.nodes.get(options.node)?.podCidrs ?? []
    const detours = monitor.update(announced, { names, podCidrs })
    if (detours.size === 0) return new Map()
    const { unanswered } = addressMonitor
    return new Map(
      announced.flatMap(({ service, ip }) => {
        // Without an answer of the pods, there is no reply to route.
        const detour = unanswered.has(ip) ? undefined : detours.get(ip)
        return detour ? [[service, formatAdvice(explainDetour(options.node, detour))] as const] : []
      }),
    )
  })
}
