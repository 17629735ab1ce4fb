/** The full manifest at rest: the plugin reaches all programs, and webhooks, metrics and image are as they should be. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NAMESPACE, pods, poolYaml } from '../../support/lab/product/bellwether.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import { fixture, lab, plugin } from './harness.ts'

const vips = fixture('installation', ['172.18.2.10-172.18.2.20'], 0)

test('e2e/installation: members shows that all speakers see each other', () =>
  passes('a complete list of members', async () => {
    const { exit, out, err } = await plugin('members', '-o', 'json')
    const report = JSON.parse(out) as {
      agreed: boolean
      observers: string[]
      unavailable: object[]
      members: { state: string }[]
    }
    assert.deepEqual(report.unavailable, [], out + err)
    assert.deepEqual(report.observers, [...lab.nodes].sort())
    for (const { state } of report.members) assert.equal(state, 'alive', out)
    assert.equal(exit, 0, out)
  }))

test('e2e/installation: doctor finds no problem in the lab', () =>
  passes('doctor to report no problem', async () => {
    const { exit, out } = await plugin('doctor')
    assert.equal(exit, 0, out)
    assert.match(out, /ok +webhook reachable/)
    assert.match(out, /ok +gossip port/)
    assert.doesNotMatch(out, /ERROR|^\?/m)
  }))

for (const [what, addresses, answer] of [
  [
    'warns of a pool that overlaps another',
    ['172.18.2.20-172.18.2.40'],
    /Warning: .*overlaps with already defined/,
  ],
  // The schema of the CRD accepts it.
  [
    'denies a pool with an address twice',
    ['172.18.3.0/28', '172.18.3.4/32'],
    /denied the request.*overlaps/s,
  ],
] as const) {
  // A dry run causes no event. The API server admits everything until it reaches the webhooks.
  const apply = () =>
    lab.apply(poolYaml('e2e-invalid', addresses), '--dry-run=server', '--warnings-as-errors')
  test(`e2e/installation: the webhook ${what}`, () =>
    passes('its answer', () => assert.rejects(apply, answer)))
}

test('e2e/installation: both programs serve metrics on port 9120, only to an authorized client', async (t) => {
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
  t.after(() => lab.kubectl('delete', 'clusterrolebinding', 'e2e-scraper'))
  await until('controllers on two nodes', async () => (await pods(lab, 'controller')).size === 2)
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
      assert.equal(code, '401', `expected 401 from ${pod}, got ${code}`)
      const header = `Authorization: Bearer ${token.trim()}`
      await passes(`the metrics of ${pod}`, async () => {
        const { stdout } = await lab.exec(node, ['curl', '-sk', '-H', header, url])
        assert.match(stdout, new RegExp(`^${metric}`, 'm'))
      })
    }
  }
})

test('e2e/installation: the image contains Node.js, SBOM and licenses, but no shell', async () => {
  const inPod = (...command: string[]) =>
    lab.kubectl('-n', 'metallb-system', 'exec', 'deploy/controller', '--', ...command)
  const script =
    "for (const file of ['sbom.json', 'THIRD-PARTY-LICENSES']) fs.statSync('/app/' + file)"
  await inPod('node', '-e', script)
  for (const shell of ['sh', '/bin/sh', 'bash', 'apt-get']) {
    await assert.rejects(inPod(shell), /executable file not found|no such file or directory/)
  }
})
