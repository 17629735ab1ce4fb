/** Addresses that something else uses, on a real network: the address of a node, a subnet-router anycast address. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { events, l2Status } from '../../support/lab/services.ts'
import { passes, until } from '../../support/lab/until.ts'
import { owner } from '../../support/lab/vip.ts'
import { fixture, getJson, lab } from './harness.ts'

const NODE = 'w2'
const vips = fixture('allocation', ['172.18.16.10/32', 'fd00:18::/128', 'fd00:18::16:10/128'], 1)

interface NodeObject {
  readonly status: { readonly addresses: readonly { type: string; address: string }[] }
}

interface PoolObject {
  readonly status?: { readonly usage?: { readonly total: string } }
}

const warningsOf = async (name: string): Promise<string[]> =>
  (await events(lab, 'Service', vips.key(name))).filter((line) => line.startsWith('Warning '))

describe('e2e/allocation', { concurrency: true }, () => {
  test('e2e/allocation: a node announces its own address, without an address conflict', async () => {
    const { status } = await getJson<NodeObject>('get', 'node', NODE)
    const address = status.addresses.find(({ type }) => type === 'InternalIP')?.address ?? ''
    const addresses = ['172.18.16.10/32', 'fd00:18::/128', 'fd00:18::16:10/128', `${address}/32`]
    const patch = ['--type=merge', '-p', JSON.stringify({ spec: { addresses } })]
    await lab.kubectl('-n', 'metallb-system', 'patch', 'ipaddresspool', vips.namespace, ...patch)
    await until('the controller to use the changed pool', async () => {
      const pool = await getJson<PoolObject>(
        '-n',
        'metallb-system',
        'get',
        'ipaddresspool',
        vips.namespace,
      )
      return pool.status?.usage?.total.startsWith('2 IPv4')
    })
    const ports = [{ name: 'http', port: 8089, targetPort: 80 }]
    assert.equal(await vips.expose('second', { spec: { ports, loadBalancerIP: address } }), address)
    await until(`${NODE} to announce it`, async () => {
      return (await l2Status(lab, vips.key('second')))?.node === NODE
    })
    await until('the page', async () => {
      const argv = ['curl', '-sS', '-m', '2', `http://${address}:8089/`]
      return (await lab.exec('client', argv)).stdout.includes('Welcome to nginx!')
    })
    await passes('the warning', async () => {
      const text = (await warningsOf('second')).join('\n')
      assert.match(text, new RegExp(`AddressInUse: .* the address of node ${NODE}`))
      assert.doesNotMatch(text, /AddressConflict|DuplicateAnnouncement/)
    })
  })

  test('e2e/allocation: skips the anycast address of the subnet', async () => {
    const spec = { ipFamilies: ['IPv6'], ipFamilyPolicy: 'SingleStack' }
    assert.equal(await vips.expose('six', { spec }), 'fd00:18::16:10')
  })
})

// After the others: it cuts a node.
test('e2e/allocation: announces the address that another controller assigned, also without its node', async () => {
  const ip = '172.18.16.40'
  const pool = { name: 'e2e-gateways', namespace: 'metallb-system' }
  const loadBalancerClass = 'example.com/gateway'
  await lab.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { ...pool, annotations: { 'bellwether.io/announce-classes': loadBalancerClass } },
    spec: { addresses: [`${ip}/32`], autoAssign: false },
  })
  await lab.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'L2Advertisement',
    metadata: pool,
    spec: { ipAddressPools: [pool.name] },
  })
  await vips.createService('gateway', { spec: { loadBalancerClass } })
  const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } })
  const patch = ['--subresource=status', '--type=merge', '-p', status]
  await lab.kubectl('-n', vips.namespace, 'patch', 'service', 'gateway', ...patch)
  const first = await owner(lab, ip)
  await until('the page', async () => {
    const { stdout } = await lab.exec('client', ['curl', '-sS', '-m', '2', `http://${ip}/`])
    return stdout.includes('Welcome to nginx!')
  })
  await lab.cut(first)
  try {
    assert.notEqual(await owner(lab, ip, first), first)
  } finally {
    await lab.heal(first)
    await lab.kubectl(
      'delete',
      '-n',
      pool.namespace,
      `ipaddresspool/${pool.name}`,
      `l2advertisement/${pool.name}`,
    )
  }
})
