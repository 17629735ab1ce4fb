/** Translates the configuration of MetalLB before 0.13, a ConfigMap, to objects of `metallb.io`. */
import * as z from 'zod'
import { formatProblem } from '../config-problem.ts'
import { ipAddressPoolSpec } from '../crd/ip-address-pool.ts'
import { toObjectName, toObjectNames } from '../fit-name.ts'
import type { Labels } from '../label-selector.ts'
import { legacyConfig } from './legacy-schema.ts'
import type { NodeSelector } from './legacy-schema.ts'
import { parseConfig } from '../parse/config.ts'
import { removeEmptyKeys } from './remove-empty-keys.ts'
import { createFieldCheck, describeIssues, findUnfinishedTexts } from '../written-values.ts'

export interface ConfigObject {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string; readonly namespace: string }
  readonly spec: object
}

export interface TranslatedConfig {
  readonly objects: readonly ConfigObject[]
  /** Differences that matter to users. */
  readonly notes: readonly string[]
  /** Empty: the objects are valid. */
  readonly problems: readonly string[]
}

const FREE_TEXTS = /\.(?:password|name|bfd-profile)$/
/** The default before 0.13. That of a BGPPeer depends on its keepaliveTime. */
const HOLD_TIME = '90s'

/** `written`: the parsed text of the key `config`. `aliases`: existing objects of the kind Community. */
export function translateLegacyConfig(
  written: unknown,
  namespace: string,
  aliases: readonly unknown[] = [],
): TranslatedConfig {
  const config = removeEmptyKeys(written)
  const unfinished = findUnfinishedTexts(config, FREE_TEXTS)
  if (unfinished.length > 0) return { objects: [], notes: [], problems: unfinished }
  const parsed = legacyConfig.safeParse(config)
  const unknown = createFieldCheck(legacyConfig)(config)
  if (!parsed.success || unknown.length > 0) {
    return {
      objects: [],
      notes: [],
      problems: [...unknown, ...describeIssues(parsed.error, config)],
    }
  }
  const { peers, 'address-pools': pools, 'bfd-profiles': profiles } = parsed.data
  const notes = findUnfinishedTexts(config).map((it) => `${it}, unless this text is the value`)
  const build = (kind: string, name: string, spec: object, version = 'v1beta1'): ConfigObject => ({
    apiVersion: `metallb.io/${version}`,
    kind,
    metadata: { name, namespace },
    spec,
  })
  const repeated = [...findRepeatedNames(pools), ...findRepeatedNames(profiles)]
  const poolNames = toObjectNames(namesOf(pools), 'pool')
  const profileNames = toObjectNames(namesOf(profiles), 'profile')
  for (const [name, valid] of poolNames) {
    if (valid === name) continue
    notes.push(`"${name}" is now "${valid}": change the annotations of Services that name it`)
  }
  const communities = Object.entries(parsed.data['bgp-communities'] ?? {})
  const byKind = {
    bfdProfiles: profiles.map(({ name, ...it }) =>
      build('BFDProfile', profileNames.get(name) ?? '', toCamelCase(it)),
    ),
    bgpPeers: peers.map((peer, index) => {
      const { 'my-asn': myASN, 'peer-asn': peerASN, 'ebgp-multihop': ebgpMultiHop, ...rest } = peer
      const { 'router-id': routerID, 'bfd-profile': profile, 'node-selectors': nodes, ...it } = rest
      const spec = {
        myASN,
        peerASN,
        ...toCamelCase(it),
        ...(it['keepalive-time'] !== undefined && { holdTime: it['hold-time'] ?? HOLD_TIME }),
        ...(routerID !== undefined && { routerID }),
        ...(ebgpMultiHop && { ebgpMultiHop }),
        ...(profile !== undefined && { bfdProfile: profileNames.get(profile) ?? profile }),
        ...(nodes.length > 0 && { nodeSelectors: nodes.map(toCamelCase) }),
      }
      return build('BGPPeer', `peer${index + 1}`, spec, 'v1beta2')
    }),
    communities:
      communities.length > 0
        ? [
            build('Community', 'communities', {
              communities: communities.map(([name, value]) => ({ name, value })),
            }),
          ]
        : [],
    pools: pools.map((pool) => {
      const { 'auto-assign': autoAssign, 'avoid-buggy-ips': avoidBuggyIPs, addresses } = pool
      const spec = {
        addresses,
        ...(autoAssign !== undefined && { autoAssign }),
        ...(avoidBuggyIPs !== undefined && { avoidBuggyIPs }),
      }
      return build('IPAddressPool', poolNames.get(pool.name) ?? '', spec)
    }),
    l2Advertisements: pools
      .filter(({ protocol }) => protocol === 'layer2')
      .map(({ name }) => poolNames.get(name) ?? '')
      .map((name) => build('L2Advertisement', name, { ipAddressPools: [name] })),
    bgpAdvertisements: pools
      .filter(({ protocol }) => protocol === 'bgp')
      .map((pool) => ({ ...pool, name: poolNames.get(pool.name) ?? '' }))
      .flatMap(({ name, 'bgp-advertisements': list }) =>
        (list.length > 0 ? list : [{}]).map(({ localpref: localPref, ...it }, index) =>
          build('BGPAdvertisement', toObjectName(name, `-${index + 1}`), {
            ipAddressPools: [name],
            ...toCamelCase(it),
            ...(localPref !== undefined && { localPref }),
          }),
        ),
      ),
  }
  const checked = parseConfig({
    ...byKind,
    communities: [...byKind.communities, ...aliases],
    // Routers of different racks can have the same address. The real nodes are unknown: assume one for each selector.
    nodes: peers.flatMap((peer) => peer['node-selectors'].map(buildNode)),
  })
  const checkPool = createFieldCheck(z.object({ spec: ipAddressPoolSpec }))
  return {
    objects: Object.values(byKind).flat(),
    notes,
    problems: [
      ...repeated,
      ...byKind.pools.flatMap(({ metadata, spec }) =>
        checkPool({ spec }).map((it) => `IPAddressPool/${metadata.name} ${it}`),
      ),
      ...(checked.ok ? checked.conflicts : checked.problems).map((it) => formatProblem(it)),
    ],
  }
}

interface Named {
  readonly name: string
}

const namesOf = (entries: readonly Named[]): readonly string[] => entries.map(({ name }) => name)

const findRepeatedNames = (entries: readonly Named[]): string[] =>
  [...Map.groupBy(entries, ({ name }) => name).values()]
    .flatMap((same) => same.slice(1))
    .map(({ name }) => `"${name}" is there twice: give each entry its own name`)

/** Returns labels that the selector matches. */
const buildNode = (selector: NodeSelector): Labels => ({
  ...selector['match-labels'],
  ...Object.fromEntries(
    (selector['match-expressions'] ?? [])
      .filter(({ operator }) => operator === 'In' || operator === 'Exists')
      .map(({ key, values: [value = ''] = [] }) => [key, value]),
  ),
})

const toCamelCase = (object: object): object =>
  Object.fromEntries(
    Object.entries(object)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => [
        key
          .replace(/-v6$/, 'V6')
          .replace(/-ttl$/, 'Ttl')
          .replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase()),
        value as unknown,
      ]),
  )
