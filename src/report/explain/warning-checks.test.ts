/** Warnings that stand on a Service, and problems that are not its own. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testExplain, web } from '../../../test/fakes/explain-cases.ts'
import {
  healthy,
  node,
  service,
  severalAddresses,
  slice,
  state,
  view,
} from '../../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../../test/fakes/snapshot.ts'
import { findProblems, formatProblems } from '../problems.ts'
import { renderText } from '../text/text.ts'
import { explain, formatExplanation } from './explain.ts'

const MESSAGE = 'it fails. Add what is missing'
const warnings = (...reasons: string[]) =>
  reasons.map((reason) => ({ reason, message: MESSAGE, services: ['default/web'] }))
const reports = (...reasons: string[]) => ({
  views: { w3: view('w3', { serviceWarnings: warnings(...reasons) }) },
})
const annotated = (annotations: Obj) => ({ services: [web({}, { annotations })] })
const explainWeb = (parts: Parts) => explain(healthy(parts), 'default/web')
const poolWith = (annotations: Obj, addresses: readonly string[]) => ({
  pools: [{ metadata: { name: 'first', annotations }, spec: { addresses } }],
})
const common = {
  status: 'warning',
  advice: /^add what is missing$/,
  fix: 'Service/default/web',
} as const

const MEMBER = {
  name: 'w1',
  state: 'alive',
  interfaceStates: { '*': 'down' },
  serving: { problem: 'kubeProxy' },
}
const HANGING = { reason: 'KubeProxyNotResponding', message: 'it hangs. Restart kube-proxy on w1' }

testExplain([
  {
    ...common,
    name: 'replies take another way',
    parts: reports('AsymmetricRouting'),
    check: 'return path',
    fix: 'Node/w3',
  },
  {
    ...common,
    name: 'the owner does not reach the pods',
    parts: reports('EndpointsUnreachable'),
    check: 'pod network',
    fix: 'Node/w3',
  },
  {
    ...common,
    name: 'neighbors get no answer',
    parts: reports('L2AdvertisementMissing'),
    check: 'neighbors',
  },
  {
    ...common,
    name: 'a newer speaker has another warning',
    parts: reports('Unheard'),
    check: 'warnings',
  },
  {
    ...common,
    name: 'the speaker knows why egress does not work',
    parts: { ...reports('EgressInactive'), ...annotated({ 'bellwether.io/egress': 'true' }) },
    check: 'egress',
  },
  {
    ...common,
    name: 'the speaker knows why not all nodes serve',
    parts: { ...reports('AllNodesInactive'), ...annotated({ 'bellwether.io/all-nodes': 'true' }) },
    check: 'shares',
  },
  {
    ...common,
    name: 'the address has left a node whose kube-proxy hangs',
    parts: { views: { w1: view('w1', { problems: [HANGING], gossip: { members: [MEMBER] } }) } },
    check: 'gossip',
    fix: 'Node/w1',
    advice: /^restart kube-proxy on w1$/,
  },
  {
    name: 'the controller of an announced class has assigned no address',
    parts: {
      services: [service('web', { loadBalancerClass: 'example.com/gateway' })],
      ...poolWith({ 'bellwether.io/announce-classes': 'example.com/gateway' }, ['10.0.0.0/24']),
    },
    check: 'class',
    fix: 'Service/default/web',
    advice: /^check the controller of class example\.com\/gateway/,
  },
  {
    name: 'no node has the prefix that the pool needs',
    parts: {
      services: [service('web', { clusterIPs: ['fd00:96::7'], ipFamilies: ['IPv6'] })],
      ...poolWith({ 'bellwether.io/prefix-from': 'eth9' }, ['::10:0-::10:9']),
    },
    check: 'address',
    fix: 'IPAddressPool/first',
    advice: /^correct bellwether\.io\/prefix-from .*eth9\.accept_ra to 2/,
  },
])

const EVENT = {
  involvedObject: { kind: 'Service', namespace: 'default', name: 'web' },
  type: 'Warning',
  reason: 'AsymmetricRouting',
  message: MESSAGE,
  lastTimestamp: '2026-01-02T03:00:00Z',
}

test('explain: the event of a warning counts only for a user who cannot read more', () => {
  assert.equal(explainWeb({ events: [EVENT] }).advice, 'nothing to fix')
  const restricted = { events: [EVENT], views: {}, configurationStates: 'forbidden' }
  assert.equal(explainWeb(restricted).advice, 'add what is missing')
})

test('explain: each warning that stands has its remedy', () => {
  assert.equal(explainWeb(reports('EndpointsUnreachable', 'AsymmetricRouting')).remedies.length, 2)
})

test('problems: a warning in a ConfigurationState concerns only its Services, while its node lives', () => {
  const status = { result: 'Valid', serviceWarnings: warnings('AsymmetricRouting') }
  const parts = { views: {}, configurationStates: [{ ...state('speaker-w2'), status }] }
  const find = (changes: Parts) =>
    findProblems(healthy({ ...parts, ...changes })).map(({ reason, services }) => [
      reason,
      services,
    ])
  assert.deepEqual(find({}), [['return path: it fails', ['default/web']]])
  assert.deepEqual(find({ nodes: [node('w1'), node('w2', {}, false), node('w3')] }), [
    ['node w2 is not ready', []],
  ])
})

test('explain: a problem of connection forwarding is not the fix of a Service that works', () => {
  const problems = [{ reason: 'ConnectionForwardingInactive', message: MESSAGE }]
  const parts = { views: { w3: view('w3', { problems }) } }
  assert.match(explainWeb(parts).advice, /^nothing to fix/)
  assert.deepEqual(
    findProblems(healthy(parts)).map(({ services }) => services),
    [[]],
  )
})

test('explain: names the node of each address, and counts a dual-stack pod once', () => {
  const ipv4 = slice('web', [{ node: 'w1' }])
  const endpointSlices = [ipv4, { ...ipv4, addressType: 'IPv6' }]
  const { checks } = explainWeb({ ...severalAddresses(), endpointSlices })
  const textOf = (name: string) => checks.find((it) => it.name === name)?.text
  assert.equal(textOf('addresses'), '10.0.0.1 on w1; 10.0.0.2 on w2; 10.0.0.3 on w3')
  assert.equal(textOf('endpoints'), '1 of 1 ready or serving, on w1')
})

test('explain: an address in a second network is no problem, but the way back has a hint', () => {
  const first = { name: 'eth0', mac: '', addresses: ['172.18.0.3/16'] }
  const explainWith = (...interfaces: Obj[]) => {
    const { advice, checks } = explainWeb({ views: { w3: view('w3', { interfaces }) } })
    assert.match(advice, /^nothing to fix/)
    return checks.find(({ name }) => name === 'return path')?.details?.[0]
  }
  const second = { name: 'eth1', mac: '', addresses: ['10.0.0.103/24'] }
  assert.match(explainWith(first, second) ?? '', /via ROUTER dev eth1$/)
  assert.equal(
    explainWith({ ...first, addresses: [...first.addresses, ...second.addresses] }),
    undefined,
  )
})

test('explain: the event counts if a ConfigurationState has no room for the Service', () => {
  const explainAmong = (length: number) => {
    const services = Array.from({ length }, (_, i) => `default/other-${i}`)
    const status = { serviceWarnings: [{ reason: EVENT.reason, message: MESSAGE, services }] }
    const configurationStates = [{ ...state('speaker-w3'), status }]
    return explainWeb({ events: [EVENT], views: {}, configurationStates }).advice
  }
  assert.match(explainAmong(49), /^nothing to fix/)
  assert.equal(explainAmong(50), 'add what is missing')
})

test('explain: an annotation that a program keeps removing is a warning, until its event is old', () => {
  const explainAt = (lastTimestamp: string) => {
    const involvedObject = { kind: 'Service', namespace: 'default', name: 'web' }
    const event = {
      involvedObject,
      reason: 'AnnotationOverwritten',
      message: MESSAGE,
      lastTimestamp,
    }
    const { checks } = explainWeb({ events: [event] })
    return checks.filter(({ status }) => status !== 'ok').map(({ status, text }) => [status, text])
  }
  assert.deepEqual(explainAt('2026-01-02T03:04:00Z'), [['warning', 'it fails']])
  assert.deepEqual(explainAt('2026-01-02T02:44:00Z'), [])
})

const PREFERS_BOTH = { ipFamilyPolicy: 'PreferDualStack', clusterIPs: ['10.96.0.1', 'fd00:96::1'] }

for (const [parts, remark] of [
  [annotated({ 'metallb.universe.tf/address-pool': 'first' }), 'are deprecated'],
  [{ services: [web(PREFERS_BOTH)] }, 'no IPv6 address'],
] as const) {
  test(`explain: "${remark}" is only a remark on a healthy Service`, () => {
    const { fix, checks } = explainWeb(parts)
    assert.deepEqual(
      [fix, checks.find(({ text }) => text.includes(remark))?.status],
      [undefined, 'ok'],
    )
  })
}

test('explain: scripts get the code and the symptom of a problem separately, people in one line', () => {
  const snapshot = healthy({ views: { w3: view('w3', { problems: [HANGING] }) } })
  const [problems, explanation] = [findProblems(snapshot), explain(snapshot, 'default/web')]
  const text = 'KubeProxyNotResponding, reported by w3'
  assert.deepEqual(
    problems.map(({ reason, code, symptom }) => [reason, code, symptom]),
    [[`gossip: ${text}`, HANGING.reason, 'it hangs']],
  )
  for (const output of [formatProblems(problems), formatExplanation(explanation)]) {
    assert.ok(renderText(output).includes(`${text}: it hangs`))
  }
})
