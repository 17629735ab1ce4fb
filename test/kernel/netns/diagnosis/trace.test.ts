/** `explain --connect` and `--watch` with real packets: the sockets of speakers and plugin, and the verdict. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_PACKETS } from '../../../../src/adapters/sockets/trace-socket.ts'
import { observeOthers } from '../../../../src/cli/trace/observe.ts'
import { CHANNELS, TRACE_PATHS, traceHandle } from '../../../../src/core/trace/messages.ts'
import { listPackets } from '../../../../src/cli/trace/checks/observations.ts'
import type { Observations } from '../../../../src/cli/trace/checks/observations.ts'
import { run } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { AllNodesSpeakers } from '../data-path/all-nodes-speakers.ts'
import { NODES, VIPS, addBridge, exec, inHost, macOf } from '../data-path/forwarding-network.ts'
import { request, start } from '../data-path/forwarding-nodes.ts'
import { script } from '../layer2/packet-namespaces.ts'
import { ANSWERED, FAULTS, IN_TURN, drops } from './trace-faults.ts'
import {
  added,
  change,
  connectFrom,
  createTracedNodes,
  judge,
  onSwitch,
  rule,
  stage,
  sysctl,
  undoChanges,
} from './trace-network.ts'
import { SPEAKER_PORT, speakersOf, targetOf } from './trace-scene.ts'
import type { Scene } from './trace-scene.ts'

createTracedNodes()

function assertVerdict(seen: Observations, place: string, words: RegExp): void {
  const verdict = judge(seen)
  if (process.env['VERBOSE']) console.log(verdict.text)
  assert.equal(verdict.place, place, verdict.text)
  assert.match(verdict.text, words)
  // With less to see, the verdict may name no place, but no other one.
  for (const [node, { value }] of seen.traces) {
    if (!value) continue
    const lossy = [...value.packets.keys()]
      .flatMap((i) => [value.packets.slice(0, i), value.packets.toSpliced(i, 1)])
      .map((packets) => ({ value: { ...value, packets, incomplete: [...CHANNELS] } }))
    for (const trace of [{ unavailable: 'no response' }, ...lossy]) {
      const less = judge({ ...seen, traces: new Map(seen.traces).set(node, trace) })
      const allowed = place === 'none' ? [place] : [place, 'unknown', 'none']
      assert.ok(allowed.includes(less.place), `with less of ${node}: ${less.text}`)
    }
  }
}

for (const [name, [scene, changes, place, words]] of Object.entries(FAULTS)) {
  test(`netns/trace: ${name}`, async () => {
    await stage(scene, changes)
    assertVerdict(await connectFrom(scene.from), place, words)
  })
}

test('netns/trace: a lost ARP reply is also found right after a failed connection', async () => {
  await stage(ANSWERED, [onSwitch(`arp saddr ip ${VIPS[4]} drop`)])
  // The kernel sends its last request after 2 s, and gives up after 3 s.
  await run(inHost('local', 'curl', '--max-time', '2.1', `http://${VIPS[4]}/`))
  assertVerdict(await connectFrom(), 'network', /the reply is lost/)
})

test('netns/trace: the connection of another client is no all-clear', async () => {
  await stage(ANSWERED)
  const seen = await connectFrom()
  const judgeWith = (outcome: 'timeout' | 'answered') =>
    judge({
      ...seen,
      client: {
        ip: '10.97.0.2',
        isOnLink: false,
        node: undefined,
        attempts: [{ port: 1, outcome }],
      },
    })
  const { place, text } = judgeWith('timeout')
  assert.equal(place, 'network', text)
  assert.match(judgeWith('answered').text, /\? +NAT.*result open/s)
})

const warningOf = (name: string) =>
  ({
    name,
    status: 'warning',
    text: '',
    fix: { object: '', remedy: `correct the ${name}` },
  }) as const

test('netns/trace: hints: a warning that explains the loss comes before general advice', async () => {
  const warnings = ['annotations', 'network policies'].map(warningOf)
  await stage({}, [drops('b')])
  const seen = await connectFrom()
  assert.match(
    judge(seen, warnings).text,
    /Fix: correct the network policies\n+Otherwise: allow \S+ in the NetworkPolicy/,
  )
  assert.match(
    judge(seen, warnings.slice(0, 1)).text,
    /Fix: allow \S+ in the NetworkPolicy.* check the rules of b/,
  )
  await change(sysctl('b', 'net.ipv4.conf.eth0.forwarding', 0))
  assert.match(judge(await connectFrom(), warnings).text, /Fix: run `sysctl/)
})

test('netns/trace: hints: no summary says "no fault" about a pod that does not reply', async () => {
  await stage({ protocol: 'UDP', pods: ['b', 'c'] }, [
    drops('pod-b', 'input'),
    drops('pod-c', 'input'),
  ])
  const { text } = judge(await connectFrom())
  assert.match(text, /\? +tried.*result open with web-.*did not come from the pod/s)
  assert.doesNotMatch(text, /no fault/)
})

test('netns/trace: hints: no summary says "no fault" about a pod that loses some connections', async () => {
  const everyOther = rule(
    'pod-b',
    'input',
    'tcp flags syn numgen inc mod 2 0 reject with tcp reset',
  )
  await stage({ ...ANSWERED, pods: ['b', 'c'] }, [everyOther, IN_TURN])
  const { text } = judge(await connectFrom())
  assert.match(text, /to or from web-b on b\s+no fault seen with web-c on c\n/)
})

async function watch(scene: Scene, action: () => Promise<unknown>): Promise<Observations> {
  const [seen] = await observeOthers([targetOf(scene)], speakersOf(scene), 120_000, action)
  return seen ?? assert.fail()
}

const curl = (host: string, url: string, seconds = 30) =>
  run(inHost(host, 'curl', '-sm', `${seconds}`, url))

test('netns/trace: the waiting mode judges each client, and records no other traffic', async () => {
  await stage({})
  await change(rule('a', 'forward', 'ip saddr 10.97.0.2 drop'))
  const seen = await watch({}, async () => {
    await curl('local', `${VIPS[4]}:81`)
    await curl('a', '10.98.3.2')
    await curl('local', VIPS[4])
    await curl('client', VIPS[4], 1)
  })
  assertVerdict(seen, 'node a', /from 10.97.0.2.*did not leave a.*from 10.98.0.100.*ACK +arrived/s)
  const foreign = listPackets(seen).filter(
    (it) => it.destinationPort === 81 || it.destination === '10.98.3.2',
  )
  assert.deepEqual(foreign, [])
})

test('netns/trace: a flood ends the recording, and the verdict names no place', async () => {
  const scene = { protocol: 'UDP' } as const
  await stage(scene)
  await change(drops('b'))
  const seen = await watch(scene, async () => {
    const flood = start(
      'local',
      process.execPath,
      script('data-path/udp-flood'),
      VIPS[4],
      '80',
      '20000',
    )
    await until('the flood', () => flood.stdout !== '').finally(() => flood.stop())
  })
  assertVerdict(seen, 'none', /more packets than a trace records.*result open/s)
  assert.deepEqual(
    listPackets(seen).filter(({ count }) => count > MAX_PACKETS),
    [],
  )
})

test('netns/trace: only root starts a trace, only of a Service, and it ends by itself', async () => {
  await stage({})
  const post = (path: string, ...prefix: string[]) =>
    exec('a', ...prefix, 'curl', '-sSXPOST', `http://127.0.0.1:${SPEAKER_PORT}${path}`)
  const listSockets = async () =>
    (await exec('a', 'cat', '/proc/net/packet')).trim().split('\n').slice(1)
  const valid = `${TRACE_PATHS.start}?service=default/web&ip=${VIPS[4]}&protocol=TCP&port=80&seconds=150`
  // The kubelet is root, and sends a GET wherever the probe of a pod says.
  assert.match(
    (await curl('a', `127.0.0.1:${SPEAKER_PORT}${valid}`)).stdout,
    /GET is not supported/,
  )
  assert.match(await post(valid, 'setpriv', '--reuid=65534'), /only a port-forward, or root/)
  assert.match(await post(`${valid}&ip=10.98.0.1`), /knows no Service/)
  assert.match(await post(`${valid}&port=22`), /knows no Service/)
  assert.match(await post(`${valid}&seconds=151`), /at seconds/)
  assert.deepEqual(await listSockets(), [])
  const ids: string[] = []
  for (let i = 0; i < 5; i++) ids.push(traceHandle.parse(JSON.parse(await post(valid))).id)
  for (const [i, id] of ids.entries()) {
    assert.match(await post(`${TRACE_PATHS.stop}?id=${id}`), i === 0 ? /replaced it/ : /"packets"/)
  }
  assert.match(await post(`${valid}&seconds=0.1`), /"id"/)
  await until('the sockets to close', async () => (await listSockets()).length === 0)
})

test('netns/trace: all nodes serve the address', async (t) => {
  t.after(() => Promise.all(NODES.map((node) => request(node, 'PUT', null))))
  await stage({ policy: 'Local' })
  await AllNodesSpeakers.start('a', ['b'])
  assertVerdict(
    await connectFrom('client'),
    'none',
    /arrived at a.*left a .*\(b\).*arrived at b.*left b .* for the client.*ACK +arrived at a/s,
  )
  await change(drops('b'))
  assertVerdict(await connectFrom('client'), 'node b', /did not leave b/)
  await change(onSwitch('iifname to-a ip saddr 10.97.0.2 drop'))
  assertVerdict(await connectFrom('client'), 'podNetwork', /switch between a and b/)
})

// The last one: the bridge stays.
test('netns/trace: the interface of the owner is a bridge', async () => {
  await addBridge('a')
  await until('the bridge', () => exec('local', 'ping', '-c1', '-W1', '10.98.0.1'))
  await stage({ ...ANSWERED, pods: ['a'] })
  assertVerdict(await connectFrom(), 'none', /arrived at a on eth0.*ACK +arrived/s)
  await undoChanges()
  // Without hairpin mode, the bridge sends no translated packet back through its only port.
  await stage({})
  assertVerdict(await connectFrom(), 'node a', /not seen on any port of eth0.*Fix: .*br_netfilter/s)
  // With a known neighbor, the packet does not even appear on the bridge.
  await change(added('a', 'neigh', `10.98.0.2 lladdr ${macOf('b')} dev eth0`))
  assertVerdict(
    await connectFrom(),
    'node a',
    /did not leave a.*Fix: .*bridge-nf-call-iptables=0.*br_netfilter/s,
  )
  await change(sysctl('a', 'net.bridge.bridge-nf-call-iptables', 0), drops('a'))
  assertVerdict(await connectFrom(), 'node a', /Fix: check the rules of a/)
})
