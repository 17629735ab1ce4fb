/**
 * Prometheus series of a healthy cluster with three speakers, two controllers and two pools, for promtool.
 */

/** Values per minute in promtool's notation by series: `5+0x600` is 5 for ten hours. */
export type Series = Readonly<Record<string, string>>

type Labels = Readonly<Record<string, string>>

/** Returns `name{label="value"}`. */
export const series = (name: string, labels: Labels): string =>
  `${name}{${Object.entries(labels)
    .map(([label, value]) => `${label}="${value}"`)
    .join(',')}}`

export const constant = (value: number | string): string => `${value}+0x600`
/** Changes after 5 min. */
export const step = (before: number, after: number): string => `${before}+0x5 ${after}+0x595`

export const speaker = (node: number): Labels => ({
  job: 'speaker-monitor-service',
  instance: `10.0.0.${node}:9120`,
  node: `w${node}`,
})
export const controller = (n: number): Labels => ({
  job: 'controller-monitor-service',
  instance: `10.244.0.${n}:9120`,
})

export const announced = (ip: string, node: number): string =>
  series('metallb_speaker_announced', {
    ...speaker(node),
    ip,
    service: 'default/a',
    protocol: 'layer2',
  })

/**
 * Returns the series of a pool. Values are numbers, or text in promtool's notation. `reserved`: IPv4 addresses that only
 * Services with an exact request get.
 */
export function poolSeries(
  pool: string,
  used: readonly [v4: number | string, v6: number | string],
  total: readonly [v4: number | string, v6: number | string],
  reserved = 0,
): Series {
  const name = (what: string) =>
    series(`metallb_allocator_${what}_total`, { ...controller(1), pool })
  const values = (value: number | string) => (typeof value === 'string' ? value : constant(value))
  const sum = ([v4, v6]: readonly [number | string, number | string]) =>
    typeof v4 === 'string' ? v4 : typeof v6 === 'string' ? v6 : constant(v4 + v6)
  const exhausted = (family: 'ipv4' | 'ipv6', all: number | string, inUse: number | string) => ({
    [series('bellwether_pool_exhausted', { ...controller(1), pool, family })]: constant(
      // Text: a pool that fills up.
      Number(typeof all === 'number' && typeof inUse === 'number' && all > 0 && all <= inUse),
    ),
  })
  return {
    ...exhausted('ipv4', total[0], typeof used[0] === 'string' ? used[0] : used[0] + reserved),
    ...exhausted('ipv6', total[1], used[1]),
    [name('addresses')]: sum(total),
    [name('ipv4_addresses')]: values(total[0]),
    [name('ipv6_addresses')]: values(total[1]),
    [name('addresses_in_use')]: sum(used),
    [name('ipv4_addresses_in_use')]: values(used[0]),
    [name('ipv6_addresses_in_use')]: values(used[1]),
  }
}

export const members = (node: number, alive: number, dead: number): Series => {
  const of = (state: string) => series('bellwether_gossip_members', { ...speaker(node), state })
  return {
    [of('alive')]: constant(alive),
    [of('suspect')]: constant(0),
    [of('dead')]: constant(dead),
  }
}

const CAUSES = [
  'nodeGone',
  'speakerGone',
  'speakerSilent',
  'interfaceDown',
  'dead',
  'left',
  'handover',
]
export const takeovers = (node: number, cause: string): string =>
  series('bellwether_takeovers_total', { ...speaker(node), cause })
export const outages = (node: number, le: string): string =>
  series('bellwether_takeover_outage_seconds_bucket', { ...speaker(node), le })

export const bgp = (node: number, name: string): string =>
  series(`metallb_bgp_${name}`, { ...speaker(node), peer: '172.18.0.1:179' })

const speakerSeries = (node: number): Series => {
  const one = (name: string, labels: Labels = {}) => series(name, { ...speaker(node), ...labels })
  return {
    [one('up')]: constant(1),
    [one('metallb_k8s_client_config_loaded_bool')]: constant(1),
    [one('metallb_k8s_client_config_stale_bool')]: constant(0),
    ...members(node, 3, 0),
    [one('bellwether_thread_responding', { thread: 'gossip' })]: constant(1),
    [one('bellwether_thread_responding', { thread: 'packet' })]: constant(1),
    [bgp(node, 'session_up')]: constant(1),
    [bgp(node, 'pending_prefixes_total')]: constant(4),
    [bgp(node, 'announced_prefixes_total')]: constant(4),
    [takeovers(node, 'first')]: step(0, 2),
    ...Object.fromEntries(CAUSES.map((cause) => [takeovers(node, cause), constant(0)])),
    // Planned: must not fire an alert.
    [takeovers(node, 'handover')]: '0+1x600',
    ...Object.fromEntries(['1', '10', '30', '+Inf'].map((le) => [outages(node, le), constant(0)])),
    [one('bellwether_gossip_suppressed_total', { reason: 'processPause' })]: constant(1),
    [one('bellwether_frames_dropped_total', { reason: 'notAnnounced' })]: '0+50x600',
    [one('bellwether_frames_dropped_total', { reason: 'sendFailed' })]: constant(0),
  }
}

const writes = (result: string): string =>
  series('bellwether_api_writes_total', { ...controller(1), resource: 'services', result })

export const HEALTHY: Series = {
  ...speakerSeries(1),
  ...speakerSeries(2),
  ...speakerSeries(3),
  [announced('172.18.0.10', 1)]: constant(1),
  [announced('172.18.0.11', 2)]: constant(1),
  [series('up', controller(1))]: constant(1),
  [series('up', controller(2))]: constant(1),
  [series('bellwether_leader', controller(1))]: constant(1),
  [series('bellwether_leader', controller(2))]: constant(0),
  [series('metallb_k8s_client_config_loaded_bool', controller(1))]: constant(1),
  [series('metallb_k8s_client_config_stale_bool', controller(1))]: constant(0),
  ...poolSeries('ipv4', [5, 0], [20, 0]),
  ...poolSeries('both', [1, 1], [4, 1e18]),
  [writes('ok')]: '0+1x600',
  [writes('failed')]: constant(0),
}

/** Returns the healthy cluster with other series. Undefined removes a series. */
export function withChanges(changes: Readonly<Record<string, string | undefined>>): Series {
  const all = Object.entries<string | undefined>({ ...HEALTHY, ...changes })
  return Object.fromEntries(
    all.flatMap(([name, values]) => (values === undefined ? [] : [[name, values]])),
  )
}

/** A problem of the Service default/a that the speaker on w1 reports. */
export const problem = (labels: Labels): string =>
  series('bellwether_service_problem', { ...speaker(1), service: 'default/a', ...labels })

export const failedWrites = writes('failed')

/** Packet loss that the speaker on `node` measures. */
export const loss = (node: number, member: string, ratio: number) => ({
  [series('bellwether_gossip_packet_loss_ratio', { ...speaker(node), member })]: constant(ratio),
})
