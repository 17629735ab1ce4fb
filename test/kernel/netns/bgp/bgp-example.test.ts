/** The recommended settings: the BGPPeer of examples/bgp with the unchanged files for FRR and BIRD. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { parseAllDocuments } from 'yaml'
import { toPeerSettings } from '../../../../src/core/bgp/session-settings.ts'
import { parseBgp } from '../../../../src/core/config/parse/bgp.ts'
import { route } from '../../../fakes/bgp-routes.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { BgpSpeaker, createHosts, ipv4Of, netnsOf, removeHosts, setPort } from './bgp-network.ts'
import { exampleConfig } from './router-configs.ts'

const VIP = '172.30.0.10'
const NODE = 3
/** The hold timer needs at least 13 s. */
const BY_BFD = { timeoutMs: 10_000, everyMs: 50 }

function readPeer() {
  const text = readFileSync(new URL('../../../../examples/bgp/bgp.yaml', import.meta.url), 'utf8')
  const objects = parseAllDocuments(text).map((it) => it.toJS() as { kind: string })
  const ofKind = (kind: string) => objects.filter((it) => it.kind === kind)
  const bgp = { bgpPeers: ofKind('BGPPeer'), bfdProfiles: ofKind('BFDProfile') }
  return parseBgp(bgp, [], []).peers.map(toPeerSettings)[0] ?? assert.fail()
}

before(async () => {
  await ensureRouters('frr', 'bird')
  await createHosts({ router: 1, w1: NODE })
})
after(removeHosts)

for (const kind of ['frr', 'bird'] as const) {
  test(`netns/bgp-example: ${kind} keeps the route in an update, and removes a failed node by BFD until it is back`, async (t) => {
    const router = await Router.start(kind, netnsOf('router'), exampleConfig(`${kind}.conf`))
    t.after(() => router.stop().then(() => router.remove()))
    const hasRoute = async () => (await router.kernelNextHops(VIP)).length === 1
    // The speaker knows its session as up before the router has the short interval.
    const hasFastBfd = async () =>
      kind === 'bird'
        ? / Up .* 0\.900$/m.test(await router.run('birdc', 'show', 'bfd', 'sessions'))
        : /"status":"up".*"remote-transmit-interval":300\b/s.test(
            await router.run('vtysh', '-c', 'show bfd peers json'),
          )
    const start = async () => {
      const speaker = new BgpSpeaker('w1')
      t.after(() => speaker.terminate())
      speaker.setPeers(readPeer())
      speaker.announce(['router'], route(`${VIP}/32`))
      await speaker.established('router')
      await until('BFD', async () => speaker.session('router')?.isBfdUp && hasFastBfd())
      await until('the route', hasRoute)
      return speaker
    }
    const first = await start()
    await first.stop({ isReplaced: true })
    await first.terminate()
    assert.deepEqual(await router.kernelNextHops(VIP), [ipv4Of(NODE)], router.log)
    await start()

    await setPort(NODE, 'down')
    const cutAt = performance.now()
    await until('the end of the route', async () => !(await hasRoute()), BY_BFD)
    t.diagnostic(`removed after ${Math.round(performance.now() - cutAt)} ms`)
    await setPort(NODE, 'up')
    await until('the route again', hasRoute)
  })
}
