/** `explain --connect` and `--watch` on the client of the lab, with real speakers. test/kernel/netns/diagnosis/trace.test.ts has more faults. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pluginCommand } from '../../support/lab/product/plugin.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import { owner, waitForNginx } from '../../support/lab/clients/vip.ts'
import { fixture, lab } from './harness.ts'

const vips = fixture('trace', ['172.18.32.1/32', 'fd00:18::32:1/128'])

test('e2e/trace: the plugin shows where a connection stops, and also answers without the Role', async (t) => {
  const ip = await vips.expose('web', { spec: { ipFamilyPolicy: 'RequireDualStack' } })
  const node = await vips.home('web', ip)
  for (const address of [ip, 'fd00:18::32:1']) await waitForNginx(lab, address)
  const command = (token?: string) => [...pluginCommand(lab, token), 'explain', vips.key('web')]
  const connect = async (token?: string) => {
    const { code, stdout, stderr } = await lab.exec('client', [...command(token), '--connect'])
    t.diagnostic(stdout + stderr)
    return `${stdout}${stderr}exit ${code}`
  }

  await passes('a whole trace', async () => {
    await lab.exec('client', 'ip neigh flush dev eth0')
    assert.match(
      await connect(),
      /ARP +w\d answered.*for pod backend.*ok +ACK.*NDP +w\d answered.*for pod backend.*ok +ACK.*exit 0/s,
    )
  })

  const watching = lab.spawn('client', [...command(), '--watch', '--timeout=5s', '-o', 'json'])
  await until('the prompt', () => watching.stderr.includes('Open a new connection'))
  const { code, stderr } = await lab.exec('client', ['curl', '-sSm', '3', ip])
  assert.equal(code, 0, stderr)
  const watched = await until('the result', () => JSON.parse(watching.stdout) as object)
  assert.partialDeepStrictEqual(watched, {
    traces: [{ ip, client: '172.18.0.100', checks: [{ name: 'ACK', status: 'ok' }] }],
  })

  const create = (...args: string[]) => lab.kubectl('-n', vips.namespace, 'create', ...args)
  await create('serviceaccount', 'user')
  await create(
    'clusterrole',
    vips.namespace,
    '--verb=list',
    '--resource=services,endpointslices,nodes,pods,servicel2statuses',
  )
  await create(
    'clusterrolebinding',
    vips.namespace,
    `--clusterrole=${vips.namespace}`,
    `--serviceaccount=${vips.namespace}:user`,
  )
  t.after(() => lab.kubectl('delete', 'clusterrole,clusterrolebinding', vips.namespace))
  const token = (await create('token', 'user')).trim()

  const rule = `type filter hook prerouting priority raw; ip daddr ${ip} drop`
  await lab.exec(node, ['nft', `table ip fault { chain rules { ${rule}; }; }`])
  t.after(() => lab.exec(node, 'nft delete table ip fault'))
  await passes('the node that drops the packets', async () => {
    const [withRole, withoutRole] = await Promise.all([connect(), connect(token)])
    assert.match(
      withRole,
      new RegExp(`ERROR +SYN +did not leave ${node}.*It stops in node ${node}.*exit 1`, 's'),
    )
    assert.match(withoutRole, /speaker-viewer.*ok +node port.*ERROR +client.*exit 1/s)
  })
  assert.equal(await owner(lab, ip), node)
})
