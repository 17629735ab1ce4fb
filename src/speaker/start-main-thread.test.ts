/** The whole main thread of w1, between an API server in memory and the messages of the other threads. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { NO_FAILURES, WITHOUT_CONNECTIONS, keepTables } from '../../test/fakes/forwarding-state.ts'
import { FakeClock } from '../../test/fakes/clock.ts'
import { FakeCluster } from '../../test/fakes/cluster.ts'
import { MemoryLog } from '../../test/fakes/memory-log.ts'
import { packetCounters } from '../../test/fakes/packet-counters.ts'
import { ip } from '../../test/fakes/services.ts'
import type { Host } from '../adapters/host.ts'
import { EventRecorder } from '../adapters/kubernetes/event-recorder.ts'
import type { ForwardingTable } from '../core/data-path/forwarding-table.ts'
import type { OwnAddresses } from '../core/data-path/rules/own-addresses.ts'
import type { ProxyRuleResult } from '../core/diagnosis/proxy-rule-monitor.ts'
import type { ProxyResponse } from '../core/diagnosis/kube-proxy.ts'
import { NO_CHECK_RESULTS } from '../core/memberlist/check-results.ts'
import type { CheckResults } from '../core/memberlist/check-results.ts'
import * as kinds from '../ports/resources.ts'
import { parseSpeakerOptions } from './config/options.ts'
import { MessageHandler } from './message-handler.ts'
import type { CandidateChanges, MainToGossip } from './messages/messages.ts'
import type { Threads } from './messages/start-threads.ts'
import { startMainThread } from './start-main-thread.ts'

const NAMESPACE = 'metallb-system'
const ALL_NODES = 'bellwether.io/all-nodes'
const EGRESS = { 'bellwether.io/egress': 'true' }
/** Longer than all delays of reports. */
const SETTLE_MS = 60_000

/** All nodes serve the address of pool `web`, and only its owner that of pool `mail`. */
const POOLS = { web: '10.0.0.100', mail: '10.0.0.101' }
const POD = '10.244.0.5'

class Speaker {
  readonly cluster = new FakeCluster()
  readonly clock = new FakeClock()
  readonly toGossip: MainToGossip[] = []
  readonly candidates: CandidateChanges[] = []
  proxy: ProxyResponse = { mode: 'nftables' }
  proxyRules: ProxyRuleResult = 'forwarded'
  /** Of eth0, without its last byte. */
  network = '10.0.0'
  interfaces = ['eth0']
  /** As the connection filter has them. */
  table: ForwardingTable | undefined
  own: OwnAddresses | undefined
  fromGossip: Parameters<Threads['onGossip']>[0] = () => assert.fail('not started')
  fromPacket: Parameters<Threads['onPacket']>[0] = () => assert.fail('not started')

  async start(t: TestContext, env: Record<string, string> = {}) {
    const { cluster, clock } = this
    await this.#createObjects()
    const log = new MemoryLog()
    const stop = new AbortController()
    t.after(() => stop.abort())
    const deps = {
      cluster,
      clientWithTimeout: () => cluster,
      clock,
      log,
      host: this.#host(),
      threads: this.#threads(),
      startBgpThread: () => assert.fail('there is no BGPPeer'),
      options: parseOptions(env),
      recorder: new EventRecorder({ cluster, clock, log, component: 'metallb-speaker' }),
      setMulticastGroups: () => undefined,
      restart: () => assert.fail('the node keeps its address'),
      signal: stop.signal,
    }
    const mainThread = startMainThread(deps)
    new MessageHandler(deps, mainThread)
    this.fromPacket({ kind: 'interfaces', names: ['eth0'], networks: [], addresses: [], macs: [] })
    const members = [{ name: 'w1', address: '10.0.0.1:7946', state: 'alive' }] as const
    this.fromGossip({ kind: 'members', members })
    this.fromGossip({ kind: 'joined' })
    await clock.advance(0)
    return mainThread
  }

  /** w2 is a member, and publishes these results. Undefined: its release publishes none. */
  async setOther(results?: Partial<CheckResults>) {
    const checks = results && { ...NO_CHECK_RESULTS, ...results }
    const members = [
      { name: 'w1', address: '10.0.0.1:7946', state: 'alive' },
      { name: 'w2', address: '10.0.0.2:7946', state: 'alive', checks },
    ] as const
    this.fromGossip({ kind: 'members', members })
    await this.clock.advance(SETTLE_MS)
  }

  /** w2 is silent for 2 s, and declared dead meanwhile. */
  async stallOther(beforeReturn: () => unknown = () => undefined) {
    const members = ['w1', 'w2'].map((name, i) => {
      return { name, address: `10.0.0.${i + 1}:7946`, state: 'alive', verificationTag: 1 } as const
    })
    const silentSince = Date.now() - 600
    const w2 = { node: 'w2', cause: 'nodeGone', state: 'silent', monitored: true } as const
    const counts = { aliveSpeakers: 1, allSpeakers: 2 }
    this.fromGossip({ kind: 'members', members })
    this.fromGossip({ kind: 'members', members: members.slice(0, 1) })
    this.fromGossip({ kind: 'deadNodes', dead: { nodes: [{ ...w2, silentSince }], ...counts } })
    await this.clock.advance(1400)
    beforeReturn()
    this.fromGossip({ kind: 'members', members })
    this.fromGossip({ kind: 'deadNodes', dead: { nodes: [], ...counts } })
    await this.clock.advance(SETTLE_MS)
  }

  /** The last input of the election that this node has published. */
  get serving() {
    return this.toGossip.findLast((it) => it.kind === 'serving')
  }

  get checks() {
    return this.toGossip.findLast((it) => it.kind === 'checks')?.checks
  }

  /** Creates a Service with the address of a pool and a pod on w1, and elects `node`. */
  async serve(pool: keyof typeof POOLS, annotations: Record<string, string> = {}, node = 'w1') {
    const { cluster, clock } = this
    const metadata = { namespace: 'default', name: pool }
    await cluster.create(kinds.SERVICES, {
      metadata: { ...metadata, annotations },
      spec: {
        type: 'LoadBalancer',
        clusterIP: '10.96.0.1',
        selector: { app: pool },
        ports: [{ port: 80 }],
      },
      status: { loadBalancer: { ingress: [{ ip: POOLS[pool] }] } },
    })
    await cluster.create(kinds.ENDPOINT_SLICES, {
      metadata: {
        ...metadata,
        labels: {
          'kubernetes.io/service-name': pool,
          'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
        },
      },
      addressType: 'IPv4',
      endpoints: [{ nodeName: 'w1', addresses: [POD] }],
    })
    await clock.advance(0)
    await clock.advance(SETTLE_MS)
    const ip = POOLS[pool]
    const takeover = { cause: 'first', since: 0 } as const
    const owner = {
      service: `default/${pool}`,
      ip,
      owner: node,
      why: '',
      state: 'owned',
      takeover,
    } as const
    this.fromGossip({ kind: 'owners', changes: [{ ip, owners: [owner] }] })
    await clock.advance(0)
    await clock.advance(SETTLE_MS)
  }

  /** Returns the messages of the events with this reason. */
  async events(reason: string): Promise<unknown[]> {
    const events = await this.cluster.list(kinds.EVENTS, {})
    return events.filter((it) => it['reason'] === reason).map((it) => it['message'])
  }

  async #createObjects(): Promise<void> {
    const { cluster } = this
    const status = { addresses: [{ type: 'InternalIP', address: '10.0.0.1' }] }
    await cluster.create(kinds.NODES, { metadata: { name: 'w1' }, status })
    await cluster.create(kinds.NODES, { metadata: { name: 'w2' } })
    await cluster.create(kinds.PODS, { metadata: { namespace: NAMESPACE, name: 'speaker' } })
    for (const [name, address] of Object.entries(POOLS)) {
      const metadata = { namespace: NAMESPACE, name }
      const spec = { addresses: [`${address}/32`] }
      await cluster.create(kinds.IP_ADDRESS_POOLS, { metadata, spec })
      await cluster.create(kinds.L2_ADVERTISEMENTS, {
        metadata: { ...metadata, annotations: { [ALL_NODES]: String(name === 'web') } },
        spec: { ipAddressPools: [name] },
      })
    }
  }

  #host(): Host {
    const [first, last] = [ip(`${this.network}.0`).value, ip(`${this.network}.255`).value]
    const subnet = { family: 4, first, last } as const
    return {
      connectionFilter: () => ({
        setAddresses: () => Promise.resolve(0),
        ...keepTables((table) => (this.table = table)),
        fetchCounters: () => Promise.resolve(NO_FAILURES),
        removeTable: () => Promise.resolve(),
        fetchRoutes: () => Promise.resolve({ previous: {}, buckets: {}, senders: {} }),
        testNodes: (reached) => Promise.resolve({ reached, dropped: [] }),
        ...WITHOUT_CONNECTIONS,
        setOwnAddresses: (own) => Promise.resolve(void (this.own = own)),
      }),
      fetchProxyMode: () => Promise.resolve(this.proxy),
      listInterfaceAddresses: () =>
        this.interfaces.map((name) => ({ name, address: ip('10.0.0.1'), subnet })),
      probeTcpPort: () => Promise.resolve('open'),
      readFile: () => '',
      openSynSocket: () => undefined,
      sendAcks: () => 0,
      uptimeS: () => 3600,
    }
  }

  #threads(): Threads {
    return {
      toGossip: (message) => void this.toGossip.push(message),
      toPacket: (message) => {
        if (message.kind !== 'checkProxyRules') return
        const results = message.vips.map(({ ip }) => [ip, this.proxyRules] as const)
        this.clock.after(150, () => this.fromPacket({ kind: 'proxyRules', results }))
      },
      applyCandidates: (changes) => Promise.resolve(void this.candidates.push(changes)),
      onGossip: (receive) => (this.fromGossip = receive),
      onPacket: (receive) => (this.fromPacket = receive),
      ownershipLease: { holds: true },
      exited: new Promise<never>(() => undefined),
      terminate: () => Promise.resolve(),
    }
  }
}

function parseOptions(env: Record<string, string>) {
  const parsed = parseSpeakerOptions([], {
    METALLB_NAMESPACE: NAMESPACE,
    METALLB_NODE_NAME: 'w1',
    METALLB_POD_NAME: 'speaker',
    METALLB_HOST: '10.0.0.1',
    METALLB_ML_BIND_ADDR: '10.0.0.1',
    METALLB_ML_LABELS: 'component=speaker',
    BELLWETHER_CONNECTION_FILTER: 'fake',
    BELLWETHER_CONNECTION_FORWARDING: 'true',
    ...env,
  })
  return parsed.ok ? parsed.options : assert.fail(parsed.problems.join())
}

test('speaker/main-thread: a Service gets candidates, and its owner reports it', async (t) => {
  const speaker = new Speaker()
  await speaker.start(t)
  await speaker.serve('mail')
  const [last] = speaker.candidates.at(-1)?.changed[0]?.candidates ?? []
  assert.deepEqual([last?.ip, ...[...(last?.nodes ?? [])].sort()], [POOLS.mail, 'w1', 'w2'])
  assert.equal((await speaker.events('nodeAssigned')).length, 1)
  assert.equal((await speaker.cluster.list(kinds.SERVICE_L2_STATUSES, {})).length, 1)
  assert.deepEqual(speaker.own?.egress, [])
})

const PLAIN = { BELLWETHER_CONNECTION_FILTER: '', BELLWETHER_CONNECTION_FORWARDING: 'false' }

test('speaker/main-thread: without connection forwarding, a stall has an event with remedies', async (t) => {
  const speaker = new Speaker()
  await speaker.start(t, { ...PLAIN, BELLWETHER_FAILURE_DETECTION: 'steady' })
  await speaker.stallOther()
  assert.deepEqual(await speaker.events('NodeStalled'), [], 'no address can have moved')
  await speaker.serve('mail', {}, 'w2')
  await speaker.stallOther()
  const [message, ...others] = await speaker.events('NodeStalled')
  assert.match(String(message), /^w2 .* silent for \d\.\d s\. .*=patient.* full manifest/)
  assert.deepEqual(others, [])
})

test('speaker/main-thread: with connection forwarding, a stall has an event only if that fails', async (t) => {
  const speaker = new Speaker()
  const { changes } = await speaker.start(t)
  await speaker.serve('mail', {}, 'w2')
  await speaker.stallOther()
  assert.deepEqual(await speaker.events('NodeStalled'), [])
  await speaker.stallOther(() => changes.emit('canForward', false))
  assert.equal((await speaker.events('NodeStalled')).length, 1)
})

test('speaker/main-thread: egress works beside a pool that all nodes serve', async (t) => {
  const speaker = new Speaker()
  await speaker.start(t)
  await speaker.serve('mail', EGRESS)
  assert.deepEqual(speaker.own?.egress, [{ pod: POD, address: POOLS.mail, interfaces: ['eth0'] }])
  assert.deepEqual(speaker.table?.allNodes, [])
  assert.deepEqual(await speaker.events('EgressInactive'), [])
})

test('speaker/main-thread: an address that all nodes serve has no egress, and an event says so', async (t) => {
  const speaker = new Speaker()
  const { warnings } = await speaker.start(t)
  await speaker.serve('web', EGRESS)
  assert.deepEqual(
    warnings.current.map(({ reason, services }) => [reason, services]),
    [['EgressInactive', ['default/web']]],
  )
  assert.deepEqual(
    speaker.table?.allNodes.map(({ ip }) => ip),
    [POOLS.web],
  )
  assert.deepEqual(speaker.own?.egress, [])
  assert.match(String(await speaker.events('EgressInactive')), /^all nodes serve the address/)
})

test('speaker/main-thread: egress ends when kube-proxy stops beside Cilium, and an event says so', async (t) => {
  const speaker = new Speaker()
  speaker.interfaces.push('cilium_host')
  await speaker.start(t)
  await speaker.serve('mail', EGRESS)
  assert.equal(speaker.own?.egress.length, 1)
  speaker.proxy = 'ended'
  await speaker.clock.advance(SETTLE_MS)
  assert.deepEqual(speaker.own.egress, [])
  assert.match(String(await speaker.events('EgressInactive')), /^Cilium has replaced kube-proxy/)
})

test('speaker/main-thread: a node without kube-proxy stops serving with the others', async (t) => {
  const speaker = new Speaker()
  await speaker.start(t)
  await speaker.serve('web')
  const published = () =>
    speaker.toGossip.flatMap((it) => (it.kind === 'canForward' ? it.value : []))
  assert.deepEqual(published(), [true])
  speaker.proxy = 'ended'
  await speaker.clock.advance(SETTLE_MS)
  assert.deepEqual(published(), [true], 'no other node does better')
  await speaker.setOther({ proxyAnswers: true })
  assert.deepEqual(published(), [true, false])
  assert.match(String(await speaker.events('AllNodesInactive')), /^w1 cannot serve with the others/)
})

test('speaker/main-thread: a new listener finds the owners in their table already', async (t) => {
  const speaker = new Speaker()
  const { changes, owners } = await speaker.start(t)
  const seen: unknown[] = []
  changes.on('owners', (_changed, services) => {
    for (const service of services) seen.push([service, owners.ofService(service)[0]?.owner])
  })
  await speaker.serve('mail')
  assert.deepEqual(seen, [['default/mail', 'w1']])
})

test('speaker/main-thread: a hanging kube-proxy moves addresses only if that of another node answers', async (t) => {
  const speaker = new Speaker()
  await speaker.start(t)
  await speaker.serve('mail')
  speaker.proxy = 'silent'
  await speaker.setOther()
  await speaker.setOther({ proxyAnswers: false })
  assert.ok(!speaker.toGossip.some(({ kind }) => kind === 'serving'))
  assert.equal(speaker.checks?.proxyAnswers, false)
  await speaker.setOther({ proxyAnswers: true })
  assert.equal(speaker.serving?.problem, 'kubeProxy')
  await speaker.setOther({ proxyAnswers: false })
  assert.equal(speaker.serving?.problem, 'kubeProxy', 'no address returns before the repair')
  speaker.proxy = { mode: 'iptables' }
  await speaker.clock.advance(SETTLE_MS)
  assert.deepEqual([speaker.serving?.problem, speaker.checks?.proxyAnswers], [undefined, true])
})

test('speaker/main-thread: missing rules move an address only if another node forwards it', async (t) => {
  const speaker = new Speaker()
  await speaker.start(t)
  await speaker.serve('mail')
  speaker.proxyRules = 'missing'
  await speaker.setOther()
  await speaker.setOther({ proxyAnswers: true, forwarded: [POOLS.web] })
  assert.ok(!speaker.toGossip.some(({ kind }) => kind === 'serving'))
  assert.deepEqual(speaker.checks?.missing, [POOLS.mail])
  await speaker.setOther({ forwarded: [POOLS.mail] })
  await speaker.setOther({})
  assert.deepEqual([speaker.serving?.unforwarded, speaker.checks?.missing], [[ip(POOLS.mail)], []])
})

test('speaker/main-thread: an address stays if its rules return on all nodes together', async (t) => {
  const speaker = new Speaker()
  await speaker.start(t)
  await speaker.serve('mail')
  speaker.proxyRules = 'missing'
  await speaker.setOther({})
  speaker.proxyRules = 'forwarded'
  await speaker.setOther({ forwarded: [POOLS.mail] })
  assert.equal(speaker.serving, undefined)
})

test('speaker/main-thread: checks an address that its owner does not forward, and publishes that it has rules', async (t) => {
  const speaker = new Speaker()
  await speaker.start(t)
  await speaker.serve('mail', {}, 'w2')
  for (const result of [
    'forwarded',
    'unknown',
    'unanswered',
    'refused',
    'missing',
    'forwarded',
  ] as const) {
    speaker.proxyRules = result
    await speaker.setOther({ missing: [POOLS.mail] })
    const hasRules = result !== 'unknown' && result !== 'missing'
    assert.deepEqual(speaker.checks?.forwarded, hasRules ? [POOLS.mail] : [], result)
  }
  await speaker.setOther({})
  assert.deepEqual([speaker.checks?.forwarded, speaker.serving], [[], undefined])
})

test('speaker/main-thread: an address outside the subnets is reported until a host asks for it', async (t) => {
  const speaker = new Speaker()
  speaker.network = '10.9.0'
  const { warnings } = await speaker.start(t)
  await speaker.serve('mail')
  const [state] = await speaker.cluster.list(kinds.CONFIGURATION_STATES, {})
  assert.equal(state?.metadata.annotations?.['bellwether.io/subnets'], '10.9.0.0-10.9.0.255')
  assert.match(String(await speaker.events('AddressOutsideSubnets')), /Use a pool in the network/)
  assert.equal(warnings.current.length, 1)
  const vips = [{ ip: POOLS.mail, requestsReceived: 1, responsesSent: 1, gratuitousSent: 0 }]
  speaker.fromPacket({ kind: 'counters', counters: packetCounters({ vips }) })
  await speaker.clock.advance(SETTLE_MS)
  assert.deepEqual(warnings.current, [])
})

for (const isFailing of [false, true]) {
  const expected = isFailing ? 'inService' : 'unannounced'
  test(`speaker/main-thread: an address that leaves a node without a status is ${expected} if their watch ${isFailing ? 'fails' : 'works'}`, async (t) => {
    const speaker = new Speaker()
    const watch = speaker.cluster.watch.bind(speaker.cluster)
    speaker.cluster.watch = (resource, ...rest) => {
      const value = isFailing && resource === kinds.SERVICE_L2_STATUSES
      return Object.defineProperty(watch(resource, ...rest), 'isFailing', { value })
    }
    const { table } = await speaker.start(t)
    await speaker.serve('mail', {}, 'w2')
    speaker.fromGossip({ kind: 'owners', changes: [{ ip: POOLS.mail, owners: [] }] })
    await speaker.clock.advance(SETTLE_MS)
    assert.equal(table.inService.stateOf(POOLS.mail), expected)
  })
}
