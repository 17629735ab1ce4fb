/** No Service changes its address if the user follows `convert` or `adopt`. A controller checks the result. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseAllDocuments } from 'yaml'
import { NAMESPACE, OpenElbCluster } from '../../../test/fakes/openelb.ts'
import type { KubeObject, Resource } from '../../ports/cluster.ts'
import {
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  EIPS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  NAMESPACES,
  OPENELB_BGP_CONFS,
  OPENELB_BGP_PEERS,
  SECRETS,
  SERVICES,
} from '../../ports/resources.ts'
import { convertOpenElb } from './checks/convert.ts'
import type { Conversion } from './checks/convert.ts'
import type { AffectedService } from './checks/affected-services.ts'
import { adopt } from '../adopt.ts'
import { parseArguments } from '../arguments.ts'
import type { Connection } from '../connection.ts'
import { readFromCluster } from './objects.ts'
import { formatConversion } from './yaml.ts'

const EIP = 'eip.openelb.kubesphere.io/v1alpha2'
const ADDRESS = 'eip.openelb.kubesphere.io/v1alpha1'

/** Cluster that OpenELB has served: named and bound Eips, requested and shared addresses. */
async function servedCluster(): Promise<OpenElbCluster> {
  const it = new OpenElbCluster()
  await it.prepare()
  await it.eip('eip-pool', { address: '172.18.0.10-172.18.0.30' })
  await it.eip('team', { address: '10.0.1.0/24', namespaces: ['other'] })
  await it.eip('off', { address: '10.0.2.0/24', disable: true })
  await it.service('named', { [EIP]: 'eip-pool' }, '172.18.0.15')
  await it.service('plain', {}, '172.18.0.20')
  await it.service('other-namespace', { [EIP]: 'team' }, '10.0.1.7')
  await it.service('disabled', { [EIP]: 'off' }, '10.0.2.9')
  await it.service('shared-a', { [ADDRESS]: '172.18.0.30' }, '172.18.0.30')
  await it.service('shared-b', {}, '172.18.0.30', { ports: [{ port: 81 }] })
  return it
}

const connectionOf = ({ cluster }: OpenElbCluster) =>
  ({ cluster, metallbNamespace: NAMESPACE }) as unknown as Connection

/** Runs `kubectl annotate service` as printed. */
async function runCommands(it: OpenElbCluster, services: readonly AffectedService[]) {
  for (const { command = '' } of services) {
    const [, namespace = '', name = '', pairs = ''] =
      /^kubectl annotate service --namespace (\S+) (\S+) (.*)$/.exec(command) ??
      assert.fail(command)
    const annotations = Object.fromEntries(
      pairs.split(' ').map((pair) => {
        const [key = '', value = ''] = pair.split('=')
        return [key, value] as const
      }),
    )
    await it.cluster.patch(SERVICES, { namespace, name }, { metadata: { annotations } })
  }
}

/** Starts a controller that does not know OpenELB, twice. */
async function startWithoutOpenElb(it: OpenElbCluster): Promise<void> {
  await it.start({ options: { openelb: false } })
  await it.start({ options: { openelb: false } })
}

async function convertCluster(it: OpenElbCluster): Promise<Conversion> {
  const { openElb, snapshot, existing } = await readFromCluster(connectionOf(it))
  return convertOpenElb(openElb, snapshot, existing)
}

/** Does what the output of `convert` says, except for Services that lose or get an address. */
async function applyConversion(it: OpenElbCluster, conversion: Conversion): Promise<void> {
  const { shares = [], requests = [] } = Object.groupBy(conversion.services, (it) => it.change)
  await runCommands(it, shares)
  for (const document of parseAllDocuments(formatConversion(conversion, NAMESPACE, true, []))) {
    const object = document.toJS() as KubeObject | null
    if (object) await it.cluster.create(TARGETS[object.kind ?? ''] ?? assert.fail(), object)
  }
  await startWithoutOpenElb(it)
  await runCommands(it, requests)
  await startWithoutOpenElb(it)
}

const TARGETS: Readonly<Record<string, Resource>> = {
  IPAddressPool: IP_ADDRESS_POOLS,
  L2Advertisement: L2_ADVERTISEMENTS,
  BGPAdvertisement: BGP_ADVERTISEMENTS,
}

test('openelb/move: with the output of convert, no Service changes its address', async () => {
  const it = await servedCluster()
  const before = await it.addresses()
  const conversion = await convertCluster(it)
  const changes = new Set(conversion.services.map(({ change }) => change))
  assert.deepEqual(changes, new Set(['shares', 'requests']))
  await applyConversion(it, conversion)
  assert.deepEqual(await it.addresses(), before)
})

test('openelb/move: after adopt, the Eips and the support for OpenELB can go', async () => {
  const it = await servedCluster()
  const conf = { neighborAddress: '10.9.0.1', peerAs: 64501, authPassword: 'secret' }
  await it.cluster.create(OPENELB_BGP_CONFS, { metadata: { name: 'default' }, spec: { as: 64500 } })
  await it.cluster.create(OPENELB_BGP_PEERS, { metadata: { name: 'router' }, spec: { conf } })
  await it.start()
  const before = await it.addresses()
  const parsed = parseArguments([])
  assert.deepEqual(parsed.problems, [])
  const run = async () => {
    const { data, exitCode } = await adopt(connectionOf(it), '', parsed.options)
    await it.settle()
    return { exitCode, services: (data as { services: AffectedService[] }).services }
  }
  const { exitCode, services } = await run()
  assert.equal(exitCode, 1)
  await runCommands(it, services)
  await it.settle()
  assert.equal((await run()).exitCode, 0)
  assert.deepEqual(await it.addresses(), before)
  for (const { metadata } of await it.cluster.list(EIPS, {})) await it.deleteEip(metadata.name)
  await it.cluster.delete(OPENELB_BGP_PEERS, { name: 'router' })
  await it.settle()
  await it.cluster.get(BGP_PEERS, { namespace: NAMESPACE, name: 'router' })
  await it.cluster.get(SECRETS, { namespace: NAMESPACE, name: 'router-password' })
  assert.deepEqual(await it.pools(), ['eip-pool', 'off', 'team'])
  assert.deepEqual(await it.addresses(), before)
  await startWithoutOpenElb(it)
  assert.deepEqual(await it.addresses(), before)
  const advertisements = await it.cluster.list(L2_ADVERTISEMENTS, {})
  assert.equal(advertisements.length, 3)
})

const RANGES = { a: '10.0.0.0/28', b: '10.0.1.0/28', c: '10.0.2.0/28' }
const someIp = fc.constantFrom('10.0.0.1', '10.0.0.2', '10.0.1.1', '10.0.2.1', '192.0.2.1')
const optional = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined })

const anyEip = fc.record({
  isDefault: fc.boolean(),
  spec: fc.record({
    disable: fc.boolean(),
    namespaces: fc.constantFrom(undefined, ['d'], ['e']),
    namespaceSelector: fc.constantFrom(undefined, undefined, { team: 'x' }),
  }),
})

const anyService = fc.record({
  namespace: fc.constantFrom('d', 'e'),
  isOpenElb: fc.boolean(),
  eip: optional(fc.constantFrom('a', 'b', 'c', 'gone')),
  requested: optional(someIp),
  ip: optional(someIp),
  spec: fc.record({
    ports: fc.constantFrom([{ port: 80 }], [{ port: 81 }], [{ port: 82 }]),
    loadBalancerIP: fc.oneof({ weight: 4, arbitrary: fc.constant(undefined) }, someIp),
    externalTrafficPolicy: fc.constantFrom('Cluster', 'Cluster', 'Local'),
    selector: fc.constantFrom({ app: 'x' }, { app: 'y' }),
  }),
})

test('openelb/move: convert predicts each change of an address', async () => {
  const property = fc.property(
    fc.array(anyEip, { minLength: 1, maxLength: 3 }),
    fc.array(anyService, { maxLength: 6 }),
    async (eips, services) => {
      const it = new OpenElbCluster()
      await it.prepare()
      await it.cluster.create(NAMESPACES, { metadata: { name: 'e', labels: { team: 'x' } } })
      for (const [index, { isDefault, spec }] of eips.entries()) {
        const [name = '', address] = Object.entries(RANGES)[index] ?? []
        const key = 'eip.openelb.kubesphere.io/is-default-eip'
        const annotations = { [key]: `${isDefault && index === 0}` }
        await it.eip(name, { address, ...spec }, { annotations })
      }
      for (const [index, service] of services.entries()) {
        const { namespace, isOpenElb, eip, requested, ip, spec } = service
        await it.cluster.create(SERVICES, {
          metadata: {
            namespace,
            name: `s${index}`,
            annotations: {
              ...(isOpenElb && { 'lb.kubesphere.io/v1alpha1': 'openelb' }),
              ...(eip !== undefined && { [EIP]: eip }),
              ...(requested !== undefined && { [ADDRESS]: requested }),
            },
          },
          spec: { type: 'LoadBalancer', clusterIPs: ['10.96.0.7'], ...spec },
          status: { loadBalancer: { ingress: ip === undefined ? [] : [{ ip }] } },
        })
      }
      const before = await it.addresses()
      const conversion = await convertCluster(it)
      await applyConversion(it, conversion)
      const after = await it.addresses()
      const namesOf = (list: readonly AffectedService[]) =>
        list.map(({ service }) => service.replace(/.*\//, ''))
      const isWaiting = ({ change, addresses }: AffectedService) =>
        change === 'requests' && addresses.length === 0
      // A Service may get the address for which it has waited.
      const waiting = namesOf(conversion.services.filter(isWaiting))
      const changed = Object.keys(before).filter(
        (name) => before[name] !== after[name] && !waiting.includes(name),
      )
      const predicted = conversion.services.filter(({ change }) => /loses|gains/.test(change))
      assert.deepEqual(changed.sort(), namesOf(predicted).sort())
    },
  )
  await fc.assert(property, { numRuns: 40 })
})
