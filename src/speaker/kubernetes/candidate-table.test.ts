import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  compute,
  computeChanges,
  config,
  node,
  reasonOf,
  serve,
  service,
  services,
  slice,
  table,
} from '../../../test/fakes/candidate-table.ts'
import { withAddresses } from '../../../test/fakes/services.ts'
import { HOME_NODE } from '../../core/config/annotations.ts'
import type { Config, Node } from '../../core/config/model.ts'
import { CHECKED_ADDRESS_MS, NEW_ADDRESS_MS } from '../../core/election/candidates/new-addresses.ts'
import { parseIps } from '../../core/net/ip.ts'
import { CandidateTable } from './candidate-table.ts'

test('speaker/candidate-table: follows changes of Services and endpoints', () => {
  const it = table()
  serve(it, 'b', '10.0.0.2')
  serve(it, 'a', '10.0.0.1')
  assert.deepEqual(services(compute(it)), ['default/a', 'default/b'])
  it.setEndpointSlice('default/a-slice', undefined)
  assert.deepEqual(services(compute(it)), ['default/b'])
  assert.equal(reasonOf(it, 'default/a'), 'noEndpoints')
  it.setService('default/b', undefined)
  assert.deepEqual(services(compute(it)), [])
})

test('speaker/candidate-table: sorts Services by age, and assigns a home node to each address', () => {
  const it = table()
  for (const [name, ip, creationTimestamp] of [
    ['a', '10.0.0.1', '2026-11-28T10:00:02Z'],
    ['b', '10.0.0.2', '2026-11-28T10:00:01Z'],
    ['c', '10.0.0.3', '2026-11-28T10:00:02Z'],
  ] as const) {
    serve(it, name, ip)
    it.setService(`default/${name}`, { ...service(name, ip), creationTimestamp })
  }
  const changes = compute(it)
  assert.deepEqual(services(changes), ['default/b', 'default/a', 'default/c'])
  assert.deepEqual(changes.candidates?.[0]?.home, 'w1')
})

test('speaker/candidate-table: without a home node, a Service has its last owner', () => {
  let now = 0
  const it = table(undefined, () => now)
  const homes = () =>
    compute(it).candidates?.map(({ storedHome, lastOwner }) => [storedHome, lastOwner])
  it.setLastOwner('default/a', 'w2')
  const annotations = { 'bellwether.io/home-node': 'w2' }
  it.setService('default/a', { ...service('a', '10.0.0.1'), annotations })
  it.setEndpointSlice('default/a-slice', slice('a'))
  assert.deepEqual(homes(), [['w2', undefined]])
  assert.equal(it.setLastOwner('default/a', 'w3'), false)
  assert.equal(homes(), undefined)
  serve(it, 'a', '10.0.0.1')
  assert.deepEqual(homes(), [[undefined, 'w3']])
  assert.equal(it.setLastOwner('default/a', 'w2'), true)
  assert.deepEqual(homes(), [[undefined, 'w2']])
  it.setService('default/a', undefined)
  serve(it, 'a', '10.0.0.1')
  compute(it)
  now = CHECKED_ADDRESS_MS
  assert.deepEqual(homes(), [[undefined, 'w2']], 'the status may be that of the new Service')
  it.setLastOwner('default/a', undefined)
  assert.deepEqual(homes(), [[undefined, undefined]], 'the status is gone')
})

test('speaker/candidate-table: a new home node that is removed before its status comes is the last owner', () => {
  const it = table()
  const removeHome = (...homes: string[]) => {
    for (const home of homes) {
      const annotations = { 'bellwether.io/home-node': home }
      it.setService('default/a', { ...service('a', '10.0.0.1'), annotations })
      compute(it)
    }
    serve(it, 'a', '10.0.0.1')
    return compute(it).candidates?.[0]?.lastOwner
  }
  it.setLastOwner('default/a', 'w2')
  assert.equal(removeHome('w1', 'w1'), 'w2', 'a substitute')
  assert.equal(removeHome('w1'), 'w2', 'a restored annotation')
  assert.equal(removeHome('w1', 'w3'), 'w3')
})

test('speaker/candidate-table: a Service without endpoints has no candidates, but keeps its home node', () => {
  const it = table()
  it.setNode('w2', node('w2'))
  serve(it, 'a', '10.0.0.1')
  serve(it, 'b', '10.0.0.2')
  const before = compute(it).candidates?.at(-1)?.home
  it.setEndpointSlice('default/a-slice', undefined)
  const changes = compute(it)
  assert.deepEqual(services(changes), ['default/b'])
  assert.deepEqual(changes.candidates?.[0]?.home, before)
  assert.deepEqual(changes.reasons, [['default/a', 'noEndpoints']])
})

test('speaker/candidate-table: returns an empty first list, so that a later address is known to be new', () => {
  let now = 0
  const it = table(undefined, () => now)
  it.setService('default/web', { ...service('web', ''), type: 'ClusterIP', ...withAddresses([]) })
  assert.deepEqual(services(compute(it)), [])
  assert.deepEqual(compute(it), {})
  serve(it, 'a', '10.0.0.1')
  assert.deepEqual(services(compute(it)), [], 'kube-proxy does not know it yet')
  assert.equal(it.nextDeadline, NEW_ADDRESS_MS)
  now = NEW_ADDRESS_MS
  assert.deepEqual(services(compute(it)), ['default/a'])
  now = CHECKED_ADDRESS_MS
  assert.deepEqual(compute(it), {})
  assert.equal(it.nextDeadline, Infinity)
})

test('speaker/candidate-table: the owner can check a new address with a TCP port, so it has candidates at once', () => {
  let now = 0
  const it = table(undefined, () => now)
  compute(it)
  const ports = [{ protocol: 'TCP', port: 80 }]
  it.setService('default/a', {
    ...service('a', '10.0.0.1'),
    ports,
    clusterIPs: parseIps(['10.96.0.1']),
  })
  it.setEndpointSlice('default/a-slice', slice('a'))
  const checkPorts = () => compute(it).candidates?.map(({ checkPort }) => checkPort)
  assert.deepEqual(checkPorts(), [80])
  assert.deepEqual(it.find('default/a')?.service.ips, [], 'BGP waits')
  now = NEW_ADDRESS_MS
  assert.deepEqual(checkPorts(), undefined, 'nothing has changed')
  assert.equal(it.find('default/a')?.service.ips.length, 1)
  now = CHECKED_ADDRESS_MS
  assert.deepEqual(checkPorts(), [undefined])
})

test('speaker/candidate-table: an address is new for its Service only once, and not after a restart', () => {
  let now = 0
  const it = table(undefined, () => now)
  serve(it, 'old', '10.0.0.1')
  assert.deepEqual(services(compute(it)), ['default/old'])
  it.setEndpointSlice('default/old-slice', undefined)
  assert.deepEqual(services(compute(it)), [])
  serve(it, 'old', '10.0.0.1')
  assert.deepEqual(services(compute(it)), ['default/old'])
  it.setService('default/old', {
    ...service('old', ''),
    ...withAddresses(['10.0.0.1', '10.0.0.2']),
  })
  assert.deepEqual(it.find('default/old')?.service.ips, parseIps(['10.0.0.1']))
  now = NEW_ADDRESS_MS
  compute(it)
  assert.deepEqual(it.find('default/old')?.service.ips, parseIps(['10.0.0.1', '10.0.0.2']))
})

test('speaker/candidate-table: a new Service does not change the candidates until it has endpoints', () => {
  let now = 0
  const it = table(undefined, () => now)
  serve(it, 'a', '10.0.0.1')
  compute(it)
  it.setService('default/b', { ...service('b', ''), ...withAddresses([]) })
  const created = compute(it)
  assert.equal(created.candidates, undefined)
  assert.deepEqual(created.reasons, [['default/b', 'noAddress']])
  it.setService('default/b', service('b', '10.0.0.2'))
  now = NEW_ADDRESS_MS
  const assigned = compute(it)
  assert.deepEqual(services(assigned), ['default/a'])
  assert.deepEqual(assigned.reasons, [['default/b', 'noEndpoints']])
  serve(it, 'b', '10.0.0.2')
  const served = compute(it)
  assert.deepEqual(services(served), ['default/a', 'default/b'])
  assert.deepEqual(served.reasons, [])
})

test('speaker/candidate-table: a Service that gets another address moves the others at most once', () => {
  for (let count = 2; count < 20; count++) {
    let now = 0
    const it = table(undefined, () => now)
    for (const name of ['w2', 'w3']) it.setNode(name, node(name))
    for (let i = 1; i <= count; i++) serve(it, `s${i}`, `10.0.0.${i}`)
    let { candidates } = compute(it)
    const homes = () =>
      candidates?.filter(({ service }) => service !== 'default/s1').map(({ home }) => home)
    it.setService('default/s1', service('s1', '10.0.0.200'))
    candidates = compute(it).candidates
    const before = homes()
    now = NEW_ADDRESS_MS
    candidates = compute(it).candidates
    assert.deepEqual(homes(), before, `${count} Services`)
  }
})

test('speaker/candidate-table: another address or age changes the home nodes as in a new table', () => {
  const newTable = (ip: string, creationTimestamp: string) => {
    const it = table()
    it.setNode('w2', node('w2'))
    serve(it, 'b', '10.0.0.2')
    it.setService('default/a', { ...service('a', ip), creationTimestamp })
    return it
  }
  const it = newTable('10.0.0.1', '2026-11-28T10:00:02Z')
  let { candidates } = compute(it)
  for (const [ip, created] of [
    ['10.0.0.9', '2026-11-28T10:00:02Z'],
    ['10.0.0.9', '2026-11-28T10:00:01Z'],
  ] as const) {
    it.setService('default/a', { ...service('a', ip), creationTimestamp: created })
    candidates = compute(it).candidates ?? candidates
    assert.deepEqual(candidates, compute(newTable(ip, created)).candidates)
  }
})

test('speaker/candidate-table: ignores changes that do not matter for the election', () => {
  const it = table()
  serve(it, 'a', '10.0.0.1')
  compute(it)
  it.setNode('w1', node('w1'))
  it.setService('default/a', { ...service('a', '10.0.0.1'), labels: { irrelevant: 'yes' } })
  assert.deepEqual(compute(it), {})
})

test('speaker/candidate-table: merges the endpoints of several slices', () => {
  const it = table()
  serve(it, 'a', '10.0.0.1')
  it.setEndpointSlice('default/a-second', slice('a'))
  it.setEndpointSlice('default/a-slice', undefined)
  assert.deepEqual(services(compute(it)), ['default/a'])
})

test('speaker/candidate-table: a slice that is relabelled counts only for its new Service', () => {
  const it = table()
  serve(it, 'a', '10.0.0.1')
  it.setService('default/b', service('b', '10.0.0.2'))
  compute(it)
  it.setEndpointSlice('default/a-slice', slice('b'))
  assert.deepEqual(services(compute(it)), ['default/b'])
  assert.equal(reasonOf(it, 'default/a'), 'noEndpoints')
  // It loses its label.
  it.setEndpointSlice('default/a-slice', undefined)
  assert.deepEqual(services(compute(it)), [])
  assert.equal(reasonOf(it, 'default/b'), 'noEndpoints')
})

test('speaker/candidate-table: in a rolling update, a new endpoint comes last until kube-proxy knows it', () => {
  let now = 0
  const it = table(undefined, () => now)
  it.setNode('w2', node('w2'))
  serve(it, 'a', '10.0.0.1')
  it.setService('default/a', { ...service('a', '10.0.0.1'), externalTrafficPolicy: 'Local' })
  compute(it)
  const ready = { family: 4, ready: true, serving: true, terminating: false } as const
  const endpoints = [
    { ...ready, nodeName: 'w1', ready: false, terminating: true },
    { ...ready, nodeName: 'w2' },
  ]
  it.setEndpointSlice('default/a-slice', { service: 'default/a', endpoints })
  const gaps = () => compute(it).candidates?.map(({ endpointGaps }) => endpointGaps)
  assert.deepEqual(gaps(), [{ w1: 'terminating', w2: 'new' }])
  assert.equal(it.nextDeadline, 2000)
  now = 2000
  assert.deepEqual(gaps(), [{ w1: 'terminating' }])
  assert.equal(it.nextDeadline, Infinity)
})

test('speaker/candidate-table: ignores Services of another class', () => {
  const ours = table()
  serve(ours, 'a', '10.0.0.1', 'example.com/other')
  assert.deepEqual(services(compute(ours)) ?? [], [])
  const theirs = table('example.com/other')
  serve(theirs, 'a', '10.0.0.1', 'example.com/other')
  assert.deepEqual(services(compute(theirs)), ['default/a'])
})

test('speaker/candidate-table: only an address that has a pool can become an orphan', () => {
  const it = table()
  serve(it, 'a', '10.0.0.1')
  it.setService('default/a', {
    ...service('a', '10.0.0.1'),
    ...withAddresses(['10.0.0.1', 'fd00::1']),
  })
  assert.deepEqual(
    compute(it).candidates?.map(({ ip }) => ip),
    ['10.0.0.1'],
  )
  assert.deepEqual(it.findOrphans(config('10.0.0.0/16')), [])
  assert.deepEqual(
    it.findOrphans(config('10.9.0.0/24')).map(({ service, ip }) => [service, ip.family]),
    [['default/a', 4]],
  )
})

test('speaker/candidate-table: returns only the Services that have changed', () => {
  let now = 0
  const it = table(undefined, () => now)
  serve(it, 'a', '10.0.0.1')
  computeChanges(it)
  serve(it, 'b', '10.0.0.2')
  // Set again without a change.
  serve(it, 'a', '10.0.0.1')
  now = NEW_ADDRESS_MS
  const changed = computeChanges(it).candidates?.changed
  assert.deepEqual(
    changed?.map(({ service }) => service),
    ['default/b'],
  )
  it.setService('default/a', undefined)
  assert.deepEqual(computeChanges(it).candidates, { changed: [], removed: ['default/a'] })
})

/** Returns a table with one Service, and a function that counts the evaluations for a changed node. */
function countingTable(config: Config) {
  let evaluations = 0
  const changed: string[] = []
  const it = new CandidateTable({
    self: 'w1',
    // Read once per evaluation.
    get ignoreExcludeLabel() {
      evaluations++
      return false
    },
    loadBalancerClass: undefined,
    now: () => 0,
    onChange: (services) => changed.push(...services),
  })
  it.setNode('w1', node('w1'))
  it.setConfig(config)
  serve(it, 'a', '10.0.0.1')
  compute(it)
  return (node: Node): number => {
    evaluations = 0
    changed.length = 0
    it.setNode(node.name, node)
    compute(it)
    assert.deepEqual(changed, ['default/a'], 'BGP has other selectors')
    return evaluations
  }
}

test('speaker/candidate-table: evaluates no Service for a label that no advertisement selects', () => {
  const count = countingTable(config('10.0.0.0/24'))
  assert.equal(count({ ...node('w1'), labels: { 'feature.node.kubernetes.io/cpu': 'x' } }), 0)
  const label = 'node.kubernetes.io/exclude-from-external-load-balancers'
  assert.equal(count({ ...node('w1'), labels: { [label]: '' } }), 1)
})

test('speaker/candidate-table: the same endpoints are new, whenever their Service arrives', () => {
  const [first, ...others] = [0, 1, 2].map((position) => {
    let now = 0
    const it = table(undefined, () => now)
    it.setNode('w2', node('w2'))
    compute(it)
    const setPods =
      (...nodes: string[]) =>
      () => {
        const endpoints = nodes.flatMap((nodeName) =>
          slice('a').endpoints.map((pod) => ({ ...pod, nodeName })),
        )
        it.setEndpointSlice('default/a-slice', { ...slice('a'), endpoints })
      }
    const create = () =>
      it.setService('default/a', { ...service('a', '10.0.0.1'), externalTrafficPolicy: 'Local' })
    for (const change of [setPods('w1'), setPods('w1', 'w2')].toSpliced(position, 0, create)) {
      change()
      compute(it)
    }
    now = NEW_ADDRESS_MS
    return compute(it).candidates?.[0]?.endpointGaps
  })
  assert.ok(first)
  assert.deepEqual(others, [first, first])
})

test('speaker/candidate-table: a pod that comes with the policy Local is new, whichever watch is faster', () => {
  for (const position of [0, 1]) {
    const it = table()
    it.setNode('w2', node('w2'))
    const setPods = (...nodes: string[]) => {
      const endpoints = nodes.flatMap((nodeName) =>
        slice('a').endpoints.map((pod) => ({ ...pod, nodeName })),
      )
      it.setEndpointSlice('default/a-slice', { ...slice('a'), endpoints })
    }
    it.setService('default/a', service('a', '10.0.0.1'))
    setPods('w1')
    const results = [...(compute(it).candidates ?? [])]
    const local = { ...service('a', '10.0.0.1'), externalTrafficPolicy: 'Local' } as const
    const setPolicy = () => it.setService('default/a', local)
    const addPod = () => setPods('w1', 'w2')
    for (const change of [addPod].toSpliced(position, 0, setPolicy)) {
      change()
      results.push(...(compute(it).candidates ?? []))
    }
    assert.equal(results.at(-1)?.nodes.length, 2)
    assert.deepEqual(results.at(-1)?.endpointGaps, { w2: 'new' })
  }
})

test('speaker/candidate-table: knows the Services that store this node as a home node', () => {
  const it = table()
  const homedAfter = (home: string | undefined) => {
    const annotations = home === undefined ? {} : { [HOME_NODE]: home }
    it.setService('default/a', { ...service('a', '10.0.0.1'), annotations })
    return it.homedHere.has('default/a')
  }
  const homes = ['w1', 'w10', 'w2,w1', undefined, 'w1']
  assert.deepEqual(homes.map(homedAfter), [true, false, true, false, true])
  it.setService('default/a', undefined)
  assert.equal(it.homedHere.size, 0)
})
