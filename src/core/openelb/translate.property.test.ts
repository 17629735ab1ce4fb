import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseConfig } from '../config/parse/config.ts'
import { translate } from './translate.ts'
import type { TranslatedObject } from './translation.ts'

const name = fc.constantFrom('a', 'b', 'c')
const optional = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined })
const small = fc.constantFrom(0, 1, 2, 64500, 4_294_967_295)
const labels = fc.dictionary(fc.constantFrom('x', 'y'), fc.constantFrom('1', '2'))
const seconds = optional(fc.constantFrom('0', '1', '3', '10', '90', '70000', 'x', ''))

const anyEip = fc.record({
  metadata: fc.record({
    name,
    annotations: fc.constantFrom({}, { 'eip.openelb.kubesphere.io/is-default-eip': 'true' }),
  }),
  spec: fc.record({
    address: fc.oneof(
      fc.ipV4(),
      fc.ipV6(),
      fc.tuple(fc.ipV4(), fc.ipV4()).map((ends) => ends.join('-')),
      fc.tuple(fc.ipV6(), fc.nat(130)).map((parts) => parts.join('/')),
    ),
    protocol: optional(fc.constantFrom('bgp', 'layer2', 'vip')),
    interface: optional(fc.constantFrom('', 'eth0', 'can_reach:10.0.0.1')),
    disable: optional(fc.boolean()),
    priority: optional(fc.integer()),
    namespaces: optional(fc.array(name)),
    namespaceSelector: optional(labels),
  }),
})

const anyPeer = fc.record({
  metadata: fc.record({ name }),
  spec: fc.record({
    conf: optional(
      fc.record({
        neighborAddress: optional(
          fc.constantFrom('10.9.0.1', '10.9.0.2', 'fd00::9', 'fe80::9%eth1', 'x'),
        ),
        neighborInterface: optional(fc.constantFrom('', 'eth1', 'eth2', 'a\nb')),
        peerAs: optional(small),
        localAs: optional(small),
        authPassword: optional(fc.string({ maxLength: 90, unit: 'binary' })),
        vrf: optional(fc.string()),
        adminDown: optional(fc.boolean()),
      }),
    ),
    ebgpMultihop: optional(fc.record({ enabled: fc.boolean() })),
    gracefulRestart: optional(fc.record({ enabled: fc.boolean() })),
    transport: optional(fc.record({ remotePort: fc.constantFrom(0, 179, 16_385) })),
    timers: optional(
      fc.record({
        config: fc.record({ holdTime: seconds, keepaliveInterval: seconds, connectRetry: seconds }),
      }),
    ),
    nodeSelector: optional(fc.record({ matchLabels: optional(labels) })),
  }),
})

const anyConf = fc.record({
  metadata: fc.record({ name: fc.constantFrom('default', 'other') }),
  spec: fc.record({
    as: optional(small),
    asPerRack: optional(fc.dictionary(fc.constantFrom('r1', 'R1', 'r_1', ''), small)),
  }),
})

/** Nodes in all racks, with all labels. */
const NODES = ['', 'r1', 'R1', 'r_1'].flatMap((rack) =>
  ['1', '2'].flatMap((x) =>
    ['1', '2'].map((y) => ({ x, y, ...(rack && { 'openelb.kubesphere.io/rack': rack }) })),
  ),
)

const byName = { selector: (it: { metadata: { name: string } }) => it.metadata.name }

test('openelb: all translated objects are a valid configuration, or a note gives the reason', async () => {
  await fc.assert(
    fc.property(
      fc.uniqueArray(anyEip, byName),
      fc.uniqueArray(anyConf, byName),
      fc.uniqueArray(anyPeer, byName),
      (eips, confs, peers) => {
        const translations = translate(eips, confs, peers)
        assert.equal(translations.length, eips.length + confs.length + peers.length)
        for (const { kind, objects, notes } of translations) {
          const isInvalid = notes.some(({ effect }) => effect === 'invalid')
          if (isInvalid) assert.deepEqual(objects, [])
          else if (kind !== 'BgpConf') assert.ok(objects.length > 0 || notes.length > 0)
        }
        const all = translations.flatMap(({ objects }) => objects)
        const names = all.map(({ kind, metadata }) => `${kind}/${metadata.name}`)
        assert.equal(new Set(names).size, names.length)
        const of = (kind: TranslatedObject['kind']) => all.filter((object) => object.kind === kind)
        const parsed = parseConfig({
          pools: of('IPAddressPool'),
          l2Advertisements: of('L2Advertisement'),
          bgpAdvertisements: of('BGPAdvertisement'),
          bgpPeers: of('BGPPeer'),
          secrets: of('Secret'),
          nodes: NODES,
        })
        // Transient: two selectors that differ, but match the same node.
        const problems = parsed.ok ? [] : parsed.problems.filter(({ transient }) => !transient)
        assert.deepEqual(problems, [])
      },
    ),
  )
})
