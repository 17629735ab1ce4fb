/** Two controllers: takeover after a crash and after a regular end, no lost or duplicate address, metrics of both. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NAMESPACE, leader, pods, ready } from '../../support/lab/bellwether.ts'
import { externalIp, serviceObject } from '../../support/lab/services.ts'
import { until } from '../../support/lab/until.ts'
import { fixture, lab } from './harness.ts'

const vips = fixture('ha', ['172.18.2.0/26'], 0)

// How fast it takes over is tested in test/cluster/contract/leadership.test.ts.
test('e2e/ha: when the leader is killed or deleted, the other controller allocates addresses', async () => {
  await until('controllers on two nodes', async () => (await pods(lab, 'controller')).size === 2)
  const before = await vips.expose('before')
  const first = await leader(lab)
  await lab.killContainer(first.node, first.pod, 'controller')
  await vips.expose('killed')
  const second = await leader(lab)
  assert.notEqual(second.pod, first.pod)

  await lab.kubectl('-n', NAMESPACE, 'delete', 'pod', second.pod, '--wait=false')
  await until('another leader', async () => (await leader(lab)).pod !== second.pod)
  await vips.expose('deleted')
  assert.equal(await externalIp(lab, vips.key('before')), before)
  await ready(lab)
})

interface ServiceItem {
  readonly metadata: { readonly name: string }
  readonly status: { readonly loadBalancer: { readonly ingress?: readonly { ip: string }[] } }
}

/** Creates Services, all at once. */
async function create(names: readonly string[]): Promise<void> {
  const items = names.map((name) => serviceObject(vips.namespace, name, {}))
  await lab.apply({ apiVersion: 'v1', kind: 'List', items })
}

/** Waits until all of them have an address; returns the addresses by name. */
const allocated = (names: readonly string[]): Promise<Map<string, string>> =>
  until(`addresses of ${names.length} Services`, async () => {
    const path = `/api/v1/namespaces/${vips.namespace}/services`
    const { items } = await lab.get<{ items: readonly ServiceItem[] }>(path)
    const ips = items.flatMap(({ metadata, status }) =>
      (status.loadBalancer.ingress ?? []).map(({ ip }) => [metadata.name, ip] as const),
    )
    const byName = new Map(ips)
    return names.every((name) => byName.has(name)) && byName
  })

async function killLeader(): Promise<void> {
  const { node, pod } = await leader(lab)
  await lab.killContainer(node, pod, 'controller')
}

test('e2e/ha: no address is lost, moved or assigned twice when the leader is killed during its work', async () => {
  const numbered = (prefix: string) => Array.from({ length: 12 }, (_, i) => `${prefix}${i}`)
  const early = numbered('early')
  await create(early)
  const before = await allocated(early)

  await killLeader()
  // While no controller leads, Services are deleted and created.
  const remaining = early.slice(4)
  await lab.kubectl('-n', vips.namespace, 'delete', 'service', ...early.slice(0, 4))
  const late = numbered('late')
  await create(late)
  const middle = await allocated([...remaining, ...late])

  const last = numbered('last')
  await create(last)
  await killLeader()
  const end = await allocated([...remaining, ...late, ...last])
  await ready(lab)

  for (const name of remaining) assert.equal(middle.get(name), before.get(name), name)
  for (const [name, ip] of middle) assert.equal(end.get(name), ip, name)
  const ips = [...end.values()]
  assert.equal(new Set(ips).size, ips.length, `duplicate address: ${ips.sort().join(' ')}`)
})

test('e2e/ha: both programs serve metrics on port 9120, only to an authorized client', async () => {
  await lab.apply({
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { namespace: vips.namespace, name: 'scraper' },
  })
  await lab.apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: 'e2e-scraper' },
    subjects: [{ kind: 'ServiceAccount', name: 'scraper', namespace: vips.namespace }],
    roleRef: {
      apiGroup: 'rbac.authorization.k8s.io',
      kind: 'ClusterRole',
      name: 'metallb-system:metrics-reader',
    },
  })
  const token = await lab.kubectl('-n', vips.namespace, 'create', 'token', 'scraper')
  for (const [component, metric] of [
    ['controller', 'bellwether_leader'],
    ['speaker', 'bellwether_gossip_members'],
  ] as const) {
    for (const [node, pod] of await pods(lab, component)) {
      const path = 'jsonpath={.status.podIP}'
      const ip = await lab.kubectl('-n', NAMESPACE, 'get', 'pod', pod, '-o', path)
      const url = `https://${ip}:9120/metrics`
      const status = ['curl', '-sk', '-o', '/dev/null', '-w', '%{http_code}', url]
      // A new pod is ready before it has made the certificate of this port.
      const code = await until(`port 9120 of ${pod}`, async () => {
        const { code: failure, stdout } = await lab.exec(node, status)
        return failure === 0 && stdout
      })
      assert.equal(code, '401', pod)
      const header = `Authorization: Bearer ${token.trim()}`
      const { stdout } = await lab.exec(node, ['curl', '-sk', '-H', header, url])
      assert.match(stdout, new RegExp(`^${metric}`, 'm'), pod)
    }
  }
  await lab.kubectl('delete', 'clusterrolebinding', 'e2e-scraper')
})
