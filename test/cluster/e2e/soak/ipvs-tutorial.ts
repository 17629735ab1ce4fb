/**
 * docs/tutorial.md with manifests/bellwether-full.yaml and the real kube-proxy in mode `ipvs`. Each test continues the one before.
 * ipvs.test.ts runs them.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { after, before, test } from 'node:test'
import { closeConnections, openConnections } from '../../../bench/open-connections-run.ts'
import { backendContainer } from '../../../support/lab/clients/backend.ts'
import { allStable, installFull } from '../../../support/lab/product/bellwether.ts'
import { commandsBelow } from '../../../support/lab/product/documented.ts'
import { labImages } from '../../../support/lab/software/images.ts'
import { waitForRealServers } from '../../../support/lab/cluster/ipvs.ts'
import { Lab } from '../../../support/lab/lab.ts'
import { notReady } from '../../../support/lab/cluster/not-ready.ts'
import { runPluginOn } from '../../../support/lab/product/plugin.ts'
import { externalIp, serviceObject } from '../../../support/lab/product/services.ts'
import { assertSurvivesStall } from '../../../support/lab/faults/stall.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { neighbor, nextHop, owner, waitForResponders } from '../../../support/lab/clients/vip.ts'
import { step } from '../../../../tools/host/progress.ts'

/** An address needs two nodes to move. Each further one costs minutes in the virtual machine. */
export const lab = new Lab({ prefix: 'bwipvs', nodes: 2, proxyMode: 'ipvs' })

const [FIRST_IP, REQUESTED_IP] = ['172.18.0.10', '172.18.0.20']

export function testTutorial(imagesFor = labImages): void {
  before(async () => {
    await lab.up(imagesFor)
    await publishProxyConfig()
    await step('installing Bellwether', () => installFull(lab)).catch(async (error: unknown) => {
      throw new Error(`${String(error)}\n${await notReady(lab)}`)
    })
  })
  // The client of a failed test still runs, and this process would wait for it.
  after(() => lab.stopSpawned())

  test('e2e/ipvs: kube-proxy reports the mode ipvs on each node', async () => {
    for (const node of lab.nodes) {
      const { stdout, stderr } = await lab.exec(node, 'curl -sS http://127.0.0.1:10249/proxyMode')
      assert.equal(stdout, 'ipvs', `${node}: ${stdout}${stderr}`)
    }
  })

  test('e2e/ipvs: the first Service gets the first address of the pool, and the client reaches it', async () => {
    await runSection('Create an address pool')
    await runSection('Expose a Service')
    assert.equal(await externalIp(lab, 'nginx'), FIRST_IP)
    await checkNginx(FIRST_IP)
  })

  test('e2e/ipvs: a Service gets the address that it requests by loadBalancerIP, and the client reaches it', async () => {
    await runSection('Request a static IP')
    assert.equal(await externalIp(lab, 'nginx2'), REQUESTED_IP)
    await checkNginx(REQUESTED_IP)
  })

  test('e2e/ipvs: exactly one node answers ARP, although each has the address on kube-ipvs0', async () => {
    await allStable(lab)
    for (const ip of [FIRST_IP, REQUESTED_IP]) {
      for (const node of lab.nodes) {
        const { stdout } = await lab.exec(node, ['ip', 'address', 'show', 'kube-ipvs0'])
        assert.ok(stdout.includes(`inet ${ip}/32`), stdout)
      }
      const responders = await waitForResponders(lab, ip, 5)
      assert.equal(responders.length, 1, `${ip}: ${responders.join()}`)
    }
  })

  test('e2e/ipvs: after a drain, open TCP connections survive and new UDP flows get answers', async () => {
    const ip = await exposeEchoServers()
    const node = await owner(lab, ip)
    const client = await openConnections(lab, [ip], 250)
    await mustRunPlugin('drain', node)
    try {
      await waitForNeighbor(ip, await owner(lab, ip, node))
      await assertFlowsAnswered(ip)
      assert.deepEqual((await closeConnections(client)).broken, {})
    } finally {
      await mustRunPlugin('undrain', node)
    }
  })

  test('e2e/ipvs: no connection breaks when the owner stalls', async (t) => {
    await allStable(lab)
    const ip = await externalIp(lab, 'echo')
    await assertSurvivesStall(t, lab, await nextHop(lab, ip), [ip], { intervalMs: 250 })
  })

  // Late, so that the speakers have had time to find a problem.
  test('e2e/ipvs: doctor reports no error, also not of the connection filter or of connection forwarding', async () => {
    // Without the answer of a speaker, it does not know its problems.
    const { exit, out } = await until('doctor to reach all speakers', async () => {
      const result = await runPluginOn(lab, 'doctor')
      if (/^\?|not queried/m.test(result.out)) throw new Error(result.out)
      return result
    })
    console.log(out)
    assert.match(out, /^ok +kube-proxy +mode ipvs, strictARP true/m)
    // These lines exist only while ConnectionFilterInactive or ConnectionForwardingInactive stands.
    assert.doesNotMatch(out, /^\S+ +connection (filter|forwarding)/m)
    assert.doesNotMatch(out, /^ERROR/m)
    assert.equal(exit, 0, out)
  })

  test('e2e/ipvs: the other node takes the address over when the cable of the owner is cut', async () => {
    await runSection('Test a failover')
    await waitForRealServers(lab, 'tcp', FIRST_IP, 3)
    await allStable(lab)
    const node = await owner(lab, FIRST_IP)
    await lab.cut(node)
    await owner(lab, FIRST_IP, node)
    await waitForNginx(FIRST_IP)
  })
}

/** Stores the configuration of kube-proxy as kubeadm does: `doctor` reads `strictARP` there. */
async function publishProxyConfig(): Promise<void> {
  const config = readFileSync(join(dirname(lab.kubeconfig), 'w1/kube-proxy.json'), 'utf8')
  await lab.apply({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'kube-system', name: 'kube-proxy' },
    data: { 'config.conf': config },
  })
}

/** Runs the kubectl commands below a heading of the tutorial. */
async function runSection(heading: string): Promise<void> {
  for (const command of commandsBelow('docs/tutorial.md', heading).split('\n')) {
    const [program, ...words] = command.split(' ')
    if (program === 'kubectl') await lab.kubectl(...words)
  }
}

async function mustRunPlugin(...argv: string[]): Promise<void> {
  const { exit, out, err } = await runPluginOn(lab, ...argv)
  assert.equal(exit, 0, out + err)
}

async function checkNginx(ip: string): Promise<void> {
  await waitForRealServers(lab, 'tcp', ip, 1)
  await waitForNginx(ip)
}

const waitForNginx = (ip: string) =>
  until(`the page of nginx at ${ip}`, async () => {
    const { stdout } = await lab.exec('client', ['curl', '-sS', '-m', '2', `http://${ip}/`])
    return stdout.includes('Welcome to nginx!')
  })

/** Waits until the client sends the packets for an address to this node. */
const waitForNeighbor = (ip: string, node: string) =>
  until(`the client to have the MAC address of ${node} for ${ip}`, async () => {
    return (await neighbor(lab, ip)) === node
  })

/** Starts a server for HTTP and UDP on each node, and returns the address of their Service. */
async function exposeEchoServers(): Promise<string> {
  const labels = { app: 'backend' }
  await lab.apply({
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'echo' },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          // A datagram to a server that does not listen yet would be lost.
          containers: [{ ...backendContainer(), readinessProbe: { httpGet: { port: 80 } } }],
        },
      },
    },
  })
  const ports = ['TCP', 'UDP'].map((it) => ({ name: it.toLowerCase(), port: 80, protocol: it }))
  await lab.apply(serviceObject('default', 'echo', { spec: { ports } }))
  await lab.kubectl('rollout', 'status', 'daemonset/echo', '--timeout=240s')
  const ip = await externalIp(lab, 'echo')
  await waitForRealServers(lab, 'tcp', ip, lab.nodes.length)
  await waitForRealServers(lab, 'udp', ip, lab.nodes.length)
  return ip
}

/** IPVS takes the pods in turn, so each gets several. */
const FLOWS = 12

/** Sends one datagram from each of FLOWS new sockets. They are connected: an answer from the address of a pod does not count. */
async function assertFlowsAnswered(ip: string): Promise<void> {
  const program = `
    for (let i = 0; i < ${FLOWS}; i++) {
      const socket = dgram.createSocket('udp4')
      socket.connect(80, '${ip}', () => socket.send('hello'))
      socket.once('message', () => {
        console.log('answer to port ' + socket.address().port)
        socket.close()
      })
    }`
  const argv = [process.execPath, '--eval', program]
  const { stdout, stderr } = await lab.exec('client', argv, { timeoutMs: 30_000 })
  let state = stdout + stderr
  for (const node of lab.nodes) {
    const flows = await lab.exec(node, 'ipvsadm --list --connection --numeric | grep UDP')
    state += `${node}:\n${flows.stdout}`
  }
  assert.equal(stdout.match(/answer/g)?.length, FLOWS, state)
}

// In the virtual machine (test/support/lab/software/lab-machine.ts).
if (import.meta.main) testTutorial(() => Promise.resolve(process.argv.slice(2)))
