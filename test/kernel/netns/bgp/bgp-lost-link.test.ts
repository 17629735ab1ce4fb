/** The next hops that FRR and BIRD use when nodes make their routes worse, with eBGP and with iBGP. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { route } from '../../../fakes/bgp-routes.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { passes } from '../../../support/lab/timing/until.ts'
import {
  BgpSpeaker,
  createHosts,
  ipv4Of,
  netnsOf,
  peerSettings,
  removeHosts,
} from './bgp-network.ts'
import { exampleConfig } from './router-configs.ts'

const NODES = { w1: 3, w2: 4, w3: 5 }
const PREFIX = '172.30.0.10/32'

const FRR = exampleConfig('frr.conf')
const BIRD = exampleConfig('bird.conf')
const toInternal = (config: string) => config.replaceAll('65001', '65000')
/** With iBGP, BIRD must know that the nodes are on its link. */
const BIRD_INTERNAL = toInternal(BIRD).replace('passive on;', 'passive on; direct;')

const ROUTERS = [
  { name: 'frr-ebgp', kind: 'frr', host: 101, localAsn: 65001, config: FRR },
  { name: 'frr-ibgp', kind: 'frr', host: 102, localAsn: 65000, config: toInternal(FRR) },
  { name: 'bird-ebgp', kind: 'bird', host: 103, localAsn: 65001, config: BIRD },
  { name: 'bird-ibgp', kind: 'bird', host: 104, localAsn: 65000, config: BIRD_INTERNAL },
] as const

const routers = new Map<string, Router>()
const speakers = new Map<number, BgpSpeaker>()

before(async () => {
  await ensureRouters('frr', 'bird')
  await createHosts({ ...NODES, ...Object.fromEntries(ROUTERS.map((it) => [it.name, it.host])) })
  await Promise.all(
    ROUTERS.map(async ({ name, kind, config }) => {
      routers.set(name, await Router.start(kind, netnsOf(name), config))
    }),
  )
  for (const [node, host] of Object.entries(NODES)) {
    const speaker = new BgpSpeaker(node)
    speakers.set(host, speaker)
    speaker.setPeers(
      ...ROUTERS.map(({ name, host, localAsn }) => peerSettings(name, ipv4Of(host), { localAsn })),
    )
  }
})
after(async () => {
  for (const speaker of speakers.values()) await speaker.terminate()
  for (const router of routers.values()) await router.remove()
  await removeHosts()
})

const ALL = Object.values(NODES)

for (const [what, cutOff, used] of [
  ['all nodes at first', [], ALL],
  ['the others if one node steps back', [NODES.w2], [NODES.w1, NODES.w3]],
  ['all nodes if all step back', ALL, ALL],
  ['the first node that returns', [NODES.w1, NODES.w3], [NODES.w2]],
] as const satisfies readonly (readonly [string, readonly number[], readonly number[]])[]) {
  test(`netns/bgp-lost-link: routers use ${what}`, async () => {
    for (const [host, speaker] of speakers) {
      const isCutOff = cutOff.some((it) => it === host)
      speaker.announce([...routers.keys()], route(PREFIX, isCutOff ? { isLeaving: true } : {}))
    }
    for (const [name, router] of routers) {
      await passes(`the next hops in ${name}`, async () => {
        assert.deepEqual(await router.kernelNextHops(PREFIX), used.map(ipv4Of))
        assert.equal((await router.paths(PREFIX)).length, ALL.length)
      })
    }
  })
}
