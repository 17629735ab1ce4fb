/** The work of a report grows with the size of the cluster, and not with the product of two sizes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { countCalls } from '../../test/fakes/count-calls.ts'
import { HEALTHY } from '../../test/fakes/doctor.ts'
import {
  advertisement,
  healthy,
  l2Status,
  node,
  pod,
  pool,
  service,
  slice,
  state,
  view,
} from '../../test/fakes/snapshot.ts'
import type { Parts } from '../../test/fakes/snapshot.ts'
import { EXCLUDE_LABEL } from '../core/election/candidates/eligibility.ts'
import { runDoctor } from './doctor/doctor.ts'
import { planDrain } from './drain.ts'
import { explain } from './explain/explain.ts'
import { reportPools } from './pools.ts'
import { planRebalance } from './rebalance.ts'
import type { Snapshot } from './snapshot/snapshot.ts'
import { reportStatus } from './status.ts'
import { locate } from './where.ts'

const times = <T>(length: number, create: (i: number) => T): T[] =>
  Array.from({ length }, (_, i) => create(i))
const ipOf = (i: number) => `10.0.0.${i + 1}`
const HOME = { 'bellwether.io/home-node': 'w1' }

/** Services with their own addresses, all announced by w1. */
const announced = (size: number): Parts => ({
  pools: [pool('first', ['10.0.0.0/24'])],
  services: times(size, (i) => service(`s${i}`, {}, { ips: [ipOf(i)], annotations: HOME })),
  endpointSlices: times(size, (i) => slice(`s${i}`, [{ node: 'w1' }])),
  l2Statuses: times(size, (i) => l2Status(`s${i}`, 'w1')),
})

const nodes = (size: number, labels = {}): Parts => ({
  nodes: times(size, (i) => node(`w${i}`, labels)),
  pods: [pod('controller', 'w1'), ...times(size, (i) => pod('speaker', `w${i}`))],
  configurationStates: times(size, (i) => state(`speaker-w${i}`)),
})

const tenants = (size: number): Parts => ({
  services: times(size, (i) => {
    const annotations = { ...HOME, 'metallb.io/ip-allocated-from-pool': `p${i}` }
    return service(`s${i}`, {}, { ips: [ipOf(i)], annotations })
  }),
  pools: times(size, (i) =>
    pool(`p${i}`, [`${ipOf(i)}/32`], {
      serviceAllocation: { namespaces: ['default'] },
    }),
  ),
  l2Advertisements: times(size, (i) =>
    advertisement(`a${i}`, { ipAddressPools: [`p${i}`], interfaces: ['eth0'] }),
  ),
})

function oneAddress(size: number): Parts {
  const annotations = { ...HOME, 'metallb.io/allow-shared-ip': 'a' }
  const owners = times(size, (i) => ({ service: `default/s${i}`, ip: ipOf(0), owner: 'w1' }))
  return {
    services: times(size, (i) =>
      service(`s${i}`, { ports: [{ port: i + 1 }] }, { ips: [ipOf(0)], annotations }),
    ),
    views: { w1: view('w1', { owners }), w2: view('w2', { owners }) },
  }
}

const CLUSTERS: Readonly<Record<string, (size: number) => Parts>> = {
  'a pool and a node for each Service': (size) => ({ ...tenants(size), ...nodes(size) }),
  'Services on one address': oneAddress,
  'Services without endpoints, and nodes': (size) => ({
    ...nodes(size),
    endpointSlices: [],
    l2Statuses: [],
  }),
  'Services, and nodes that are all excluded': (size) => ({
    ...nodes(size, { [EXCLUDE_LABEL]: '' }),
    l2Statuses: [],
  }),
  'Services with policy Local, each with a pod on another node': (size) => ({
    ...nodes(size),
    services: times(size, (i) =>
      service(`s${i}`, { externalTrafficPolicy: 'Local' }, { ips: [ipOf(i)], annotations: HOME }),
    ),
    endpointSlices: times(size, (i) => slice(`s${i}`, [{ node: 'w1' }, { node: `w${i}` }])),
  }),
  'Services without a status': () => ({ l2Statuses: [] }),
}

const REPORTS: Readonly<Record<string, (snapshot: Snapshot) => unknown>> = {
  status: (it) => reportStatus(it),
  pools: (it) => reportPools(it),
  where: (it) => locate(it, 's0'),
  explain: (it) => explain(it, 's0'),
  doctor: (it) => runDoctor(it, HEALTHY),
  drain: (it) => planDrain(it, 'w1'),
  rebalance: planRebalance,
}

for (const [title, partsOf] of Object.entries(CLUSTERS)) {
  test(`reports: ten times the size needs about ten times the calls: ${title}`, async () => {
    for (const [name, report] of Object.entries(REPORTS)) {
      const count = (size: number) => {
        const snapshot = healthy({ ...announced(size), ...partsOf(size) })
        return countCalls(() => report(snapshot))
      }
      const [small, large] = [await count(25), await count(250)]
      // Sorts and binary searches grow a little faster than their input.
      assert.ok(small > 0 && large < 13 * small, `${name}: ${small} calls, then ${large}`)
    }
  })
}
