/** Kinds of BGP sessions, and their failures, between BGP threads and FRR. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { PeerSettings } from '../../../../src/speaker/messages/bgp-messages.ts'
import { route } from '../../../fakes/bgp-routes.ts'
import { ip } from '../../../fakes/segment.ts'
import { must } from '../../../../tools/host/processes.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { REPEATED } from '../../../support/runner/results.ts'
import { StealTime } from '../../../support/lab/timing/steal-time.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import {
  BgpSpeaker,
  createHosts,
  ipv4Of,
  ipv6Of,
  netnsOf,
  peerSettings,
  removeHosts,
  setPort,
} from './bgp-network.ts'

const ROUTER = 101
/** Two more addresses behind the host `hop`, which forwards. */
const [FAR, FARTHER] = ['10.99.0.2', '10.99.0.3']
const HOSTS = { internal: 3, signed: 4, wrong: 5, hop: 6, far: 7, frr: ROUTER }
const IPV4 = '172.30.0.10/32'
const IPV6 = 'fd00:30::10/128'
/** Addresses of a host whose sessions have a password. */
const SIGNED = [ipv4Of(HOSTS.signed), ipv6Of(HOSTS.signed)]

const CONFIG = `
router bgp 65000
 bgp router-id ${ipv4Of(ROUTER)}
 no bgp ebgp-requires-policy
 neighbor ${ipv6Of(HOSTS.internal)} remote-as internal
${SIGNED.map(
  (address) => ` neighbor ${address} remote-as 4200000001
 neighbor ${address} password s3cret
 neighbor ${address} ttl-security hops 1`,
).join('\n')}
 neighbor ${ipv4Of(HOSTS.wrong)} remote-as external
 neighbor ${ipv4Of(HOSTS.wrong)} password s3cret
 neighbor ${FAR} remote-as external
 neighbor ${FAR} ebgp-multihop 2
 neighbor ${FARTHER} remote-as external
 neighbor ${FARTHER} ebgp-multihop 2
 address-family ipv6 unicast
  neighbor ${ipv6Of(HOSTS.internal)} activate
`

let frr: Router
const speakers: BgpSpeaker[] = []

/** Starts the BGP thread of a host. */
function start(host: string, ...peers: readonly PeerSettings[]): BgpSpeaker {
  const speaker = new BgpSpeaker(host)
  speakers.push(speaker)
  speaker.setPeers(...peers)
  return speaker
}

const internalPeer = peerSettings('frr', ipv6Of(ROUTER), { localAsn: 65000, peerAsn: 'internal' })
let internal: BgpSpeaker
let wrongPassword: BgpSpeaker
/** Its second session accepts only packets that no router has forwarded. */
let far: BgpSpeaker

before(async () => {
  await ensureRouters('frr')
  await createHosts(HOSTS)
  await connectFarHost()
  frr = await Router.start('frr', netnsOf('frr'), CONFIG)
  internal = start('internal', internalPeer)
  // The last test reads the errors of these two, which take 10 s.
  const address = ipv4Of(ROUTER)
  wrongPassword = start('wrong', peerSettings('frr', address, { password: 'other' }))
  far = start(
    'far',
    peerSettings('frr', address, { sourceAddress: ip(FAR) }),
    peerSettings('farther', address, { sourceAddress: ip(FARTHER), ttlSecurity: true }),
  )
})
after(async () => {
  for (const speaker of speakers) await speaker.terminate()
  await frr.remove()
  await removeHosts()
})

/** Moves the host `far` from the switch to a second interface of `hop`. */
async function connectFarHost(): Promise<void> {
  const commands: [host: string, ...lines: string[]][] = [
    ['far', 'link del eth0'],
    ['hop', `link add eth1 type veth peer name eth0 netns ${netnsOf('far')}`],
    ['hop', 'addr add 10.99.0.1/24 dev eth1', 'link set eth1 up'],
    ['far', `addr add ${FAR}/24 dev eth0`, `addr add ${FARTHER}/24 dev eth0`, 'link set eth0 up'],
    ['far', 'route add default via 10.99.0.1'],
    ['frr', `route add 10.99.0.0/24 via ${ipv4Of(HOSTS.hop)}`],
  ]
  for (const [host, ...lines] of commands) {
    await must(['ip', '-n', netnsOf(host), '-batch', '-'], { input: lines.join('\n') })
  }
  await must(['ip', 'netns', 'exec', netnsOf('hop'), 'sysctl', '-qw', 'net.ipv4.ip_forward=1'])
}

interface Neighbor {
  readonly bgpState: string
  readonly connectionsDropped: number
  readonly lastNotificationReason?: string
}

/** Returns how FRR sees the session with this address. */
async function neighbor(address: string): Promise<Neighbor> {
  const output = await frr.run('vtysh', '-c', `show bgp neighbors ${address} json`)
  return (JSON.parse(output) as Record<string, Neighbor>)[address] ?? assert.fail(output)
}

test('netns/bgp-sessions: iBGP over IPv6 carries both families and the local preference, and prepends nothing', async () => {
  internal.announce(['frr'], route(IPV4, { localPref: 250 }), route(IPV6, { asPathPrepend: 2 }))
  for (const [prefix, nextHop, localPref] of [
    [IPV4, ipv4Of(HOSTS.internal), 250],
    [IPV6, ipv6Of(HOSTS.internal), 100],
  ] as const) {
    await passes(prefix, async () => {
      const attributes = { asPath: '', communities: [], largeCommunities: [] }
      assert.deepEqual(await frr.paths(prefix), [{ nextHop, localPref, ...attributes }])
    })
  }
})

test('netns/bgp-sessions: a password, TTL security and an AS number of four bytes', async () => {
  const settings = { localAsn: 4200000001, ttlSecurity: true, vrf: 'eth0' }
  const peers = (password: string) => [
    peerSettings('ipv4', ipv4Of(ROUTER), { ...settings, password }),
    peerSettings('ipv6', ipv6Of(ROUTER), { ...settings, password }),
  ]
  const speaker = start('signed', ...peers('s3cret'))
  speaker.announce(['ipv4', 'ipv6'], route('172.30.0.11/32'))
  await passes('the route by both sessions', async () => {
    const paths = await frr.paths('172.30.0.11/32')
    assert.deepEqual(
      paths.map(({ asPath }) => asPath),
      ['4200000001', '4200000001'],
    )
  })

  // The password is changed on both sides while they run.
  const changes = SIGNED.flatMap((address) => ['-c', `neighbor ${address} password n3w`])
  await frr.run('vtysh', '-c', 'configure', '-c', 'router bgp 65000', ...changes)
  speaker.setPeers(...peers('n3w'))
  for (const peer of ['ipv4', 'ipv6']) {
    await until('a second session', async () => (await speaker.view(peer)).sent.open >= 2)
    await speaker.established(peer)
  }
})

test('netns/bgp-sessions: a router more than one hop away', async () => {
  far.announce(['frr'], route('172.30.0.12/32'))
  await passes('the route', async () => {
    assert.deepEqual(await frr.kernelNextHops('172.30.0.12/32'), [ipv4Of(HOSTS.hop)])
  })
})

let hasShortHoldTime = false

/** Gives the internal session a hold time of 3 s, and waits until FRR has its route. */
async function prepareInternal(): Promise<void> {
  await internal.established('frr')
  if (!hasShortHoldTime) {
    internal.setPeers({ ...internalPeer, holdTimeMs: 3000 })
    await until('another session', () => internal.session('frr')?.holdTimeMs === 3000)
    hasShortHoldTime = true
  }
  internal.announce(['frr'], route(IPV4))
  await passes('the route', async () => assert.equal((await frr.paths(IPV4)).length, 1))
}

test('netns/bgp-sessions: a hold time of 3 s holds while the main thread is busy', async (t) => {
  const address = ipv6Of(HOSTS.internal)
  await prepareInternal()

  // This speaker has no log. The steal time shows a pause of the whole machine.
  const steal = new StealTime()
  for (let attempt = 1; ; attempt++) {
    const { connectionsDropped } = await neighbor(address)
    const fromMs = performance.now()
    keepBusy(5000)
    const after = await neighbor(address)
    if (after.bgpState === 'Established' && after.connectionsDropped === connectionsDropped) break
    const stolenMs = steal.maxMs(fromMs, performance.now())
    assert.ok(
      attempt === 1 && stolenMs > 500,
      `FRR lost the session; steal time ${stolenMs} ms: ${JSON.stringify(after)}`,
    )
    t.diagnostic(`${REPEATED}${t.name}: the machine was paused for ${stolenMs} ms`)
    await internal.established('frr')
  }
})

/** Blocks this thread, and fills its memory with garbage. */
function keepBusy(ms: number): void {
  const text = JSON.stringify(Array.from({ length: 10_000 }, (_, i) => ({ [`key${i}`]: i })))
  for (const end = performance.now() + ms; performance.now() < end;) JSON.parse(text)
}

test('netns/bgp-sessions: a new address of the node becomes the next hop', async () => {
  await prepareInternal()
  const { notification } = (await internal.view('frr')).sent
  const [old, changed] = [HOSTS.internal, 33].map(ipv4Of)
  for (const [from, to] of [
    [old, changed],
    [changed, old],
  ]) {
    await must(['ip', '-n', netnsOf('internal'), '-batch', '-'], {
      input: `addr del ${from}/16 dev eth0\naddr add ${to}/16 dev eth0`,
    })
    await passes(`the next hop ${to}`, async () => {
      assert.equal((await frr.paths(IPV4))[0]?.nextHop, to)
    })
  }
  const view = await internal.view('frr')
  assert.equal(view.sent.notification, notification, JSON.stringify(view))
})

test('netns/bgp-sessions: a new filter of the router applies to routes that it already has', async () => {
  await prepareInternal()
  const configure = (...lines: string[]) =>
    frr.run('vtysh', ...['configure', ...lines].flatMap((line) => ['-c', line]))
  const address = ipv6Of(HOSTS.internal)
  const filter = `neighbor ${address} prefix-list nothing in`
  const inFamily = ['router bgp 65000', 'address-family ipv4 unicast']
  await configure('ip prefix-list nothing deny any', ...inFamily, filter)
  await frr.run('vtysh', '-c', `clear bgp ipv4 unicast ${address} soft in`)
  await passes('no route', async () => assert.deepEqual(await frr.paths(IPV4), []))
  await configure(...inFamily, `no ${filter}`)
  await frr.run('vtysh', '-c', `clear bgp ipv4 unicast ${address} soft in`)
  await passes('the route', async () => assert.equal((await frr.paths(IPV4)).length, 1))
  const { received } = await internal.view('frr')
  assert.ok(received.routeRefresh > 0, JSON.stringify(received))
})

test('netns/bgp-sessions: an exceeded limit of prefixes is named until the next session', async () => {
  await prepareInternal()
  const limit = (count: number) => {
    const line = `neighbor ${ipv6Of(HOSTS.internal)} maximum-prefix ${count}`
    const lines = ['configure', 'router bgp 65000', 'address-family ipv4 unicast', line]
    return frr.run('vtysh', ...lines.flatMap((it) => ['-c', it]))
  }
  await limit(1)
  internal.announce(['frr'], route(IPV4), route('172.30.0.11/32'), route('172.30.0.12/32'))
  let error = ''
  await passes('a refused connection', () => {
    error = internal.session('frr')?.lastError?.text ?? ''
    assert.match(error, /closed before OPEN/)
  })
  assert.match(error, /^peer says: maximum number of prefixes reached/)
  await limit(10)
  await frr.run('vtysh', '-c', `clear bgp ${ipv6Of(HOSTS.internal)}`)
  await internal.established('frr')
  assert.equal(internal.session('frr')?.lastError, undefined)
})

test('netns/bgp-sessions: a router that vanishes is noticed after the hold time', async () => {
  await prepareInternal()
  await setPort(ROUTER, 'down')
  await until('the error', () => {
    const { text = '' } = internal.session('frr')?.lastError ?? {}
    return text.startsWith('hold timer expired')
  })
  await setPort(ROUTER, 'up')
  await internal.established('frr')
  await passes('the route', async () => assert.equal((await frr.paths(IPV4)).length, 1))
})

test('netns/bgp-sessions: a planned stop withdraws the routes and reports the shutdown', async () => {
  await prepareInternal()
  await internal.stop()
  await passes('the reason, and no route', async () => {
    const { lastNotificationReason } = await neighbor(ipv6Of(HOSTS.internal))
    assert.equal(lastNotificationReason, 'Cease/Administrative Shutdown')
    assert.deepEqual(await frr.paths(IPV4), [])
  })
})

test('netns/bgp-sessions: a wrong password and a peer behind a router are named', async () => {
  for (const [speaker, peer] of [
    [wrongPassword, 'frr'],
    [far, 'farther'],
  ] as const) {
    // The last error may still be from the test in which the router vanishes.
    await passes('the error', () => {
      const { text = '' } = speaker.session(peer)?.lastError ?? {}
      assert.match(text, /^no answer to SYN: TCP MD5 mismatch or firewall/)
    })
  }
})
