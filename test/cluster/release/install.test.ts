/** Verifies and installs a release as a new user does: by its notes, by the pages of its tag, and by the steps of its plugin. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { after, before, test } from 'node:test'
import { HOME_NODE } from '../../../src/core/config/annotations.ts'
import type { KubeObject } from '../../../src/ports/cluster.ts'
import type { PreflightReport } from '../../../src/cli/preflight/checks/preflight.ts'
import { NATIVE } from '../../../tools/host/buildah.ts'
import { cosignBinary } from '../../../tools/host/cosign.ts'
import { must } from '../../../tools/host/processes.ts'
import { findBlocks } from '../../repository/docs/pages.ts'
import { NAMESPACE, debugView, poolYaml, ready } from '../../support/lab/product/bellwether.ts'
import { metallbSpeaker } from '../../support/lab/software/go-memberlist.ts'
import { publicImages } from '../../support/lab/software/images.ts'
import { toChartObject, writeMetallbChart } from '../../support/lab/metallb/chart.ts'
import { memberlistSecret } from '../../support/lab/metallb/objects.ts'
import { externalIp, l2Status } from '../../support/lab/product/services.ts'
import { takeTestLab } from '../../support/lab/test-labs.ts'
import { ipv4, workers } from '../../support/lab/network/topology.ts'
import { until } from '../../support/lab/timing/until.ts'
import { Published, VERSION } from './published.ts'
import { createUser } from './user.ts'
import type { User } from './user.ts'

/** The address that the Service of the README gets, and keeps in all tests. */
const IP = '172.18.0.10'
const lab = await takeTestLab()
let published: Published
let user: User

before(async () => {
  published = await Published.open()
  await lab.up(publicImages)
  published.registry.serveIn(lab)
  user = await createUser(published, lab.kubeconfig)
})
after(async () => {
  await lab.stopSpawned()
  await lab.down()
  await published.stop()
})

const get = (what: string, path: string) =>
  lab.kubectl('-n', NAMESPACE, 'get', what, '-o', `jsonpath=${path}`)
const createPool = () => until('a pool', () => lab.apply(poolYaml('ip-pool', [`${IP}/32`])))

async function assertServed(): Promise<void> {
  assert.equal(await externalIp(lab, 'default/nginx'), IP)
  await until('an answer', async () => {
    // With an old ARP entry, the client would need no speaker.
    await lab.exec('client', ['ip', 'neigh', 'flush', 'all'])
    const { code } = await lab.exec('client', ['curl', '-sSf', '--max-time', '2', `http://${IP}`])
    return code === 0
  })
}

/** Waits until a new address has moved to its home node. Meanwhile, the plugin reports that the speakers disagree. */
const onHomeNode = () =>
  until('the address to be on its home node', async () => {
    const { metadata } = await lab.get<KubeObject>('/api/v1/namespaces/default/services/nginx')
    const home = metadata.annotations?.[HOME_NODE]
    const views = await Promise.all(lab.nodes.map((node) => debugView(lab, node)))
    const status = await l2Status(lab, 'default/nginx')
    const named = [status?.node, ...views.map(({ owners }) => owners[0]?.owner)]
    return home !== undefined && named.every((node) => node === home)
  })

async function assertReleasedImages(): Promise<void> {
  for (const image of (await get('deployment,daemonset', '{..containers[*].image}')).split(' ')) {
    assert.match(image, new RegExp(`^${published.path}/bellwether:${VERSION}@sha256:`))
  }
}

test('release/install: the commands of the release notes verify files, image and charts', async () => {
  const cwd = published.folder
  const env = { PATH: [dirname(await cosignBinary()), process.env['PATH']].join(delimiter) }
  const notes = readFileSync(join(cwd, 'release-notes.md'), 'utf8')
  const [, verify = ''] = notes.split(/^## (?:Verify|Changes)$/m)
  const commands = findBlocks('release-notes.md', verify).flatMap((block) => block.commands)
  assert.equal(commands.length, 5)
  for (const command of commands) await must(['sh', '-c', command], { cwd, env })
  const [signature = ''] = commands
  const other = signature.replace(/SHA256SUMS$/, 'provenance.json')
  await assert.rejects(must(['sh', '-c', other], { cwd, env }), /invalid signature/)
})

test('release/install: the README installs Bellwether and its plugin, and a client reaches a Service', async () => {
  const read = (words: string) => user.read('README.md', words)
  await user.run(...read('bellwether-full.yaml'))
  await ready(lab)
  // The last commands of these blocks connect to the Service, which only the client can.
  await user.run(...read('bellwether-files'), ...read('test-lb.yaml').slice(0, -1))
  await user.run(
    ...read('sudo install')
      .slice(0, -1)
      .map((it) => it.replace('amd64', NATIVE)),
  )
  await assertServed()
  await assertReleasedImages()
  await onHomeNode()
  assert.match(await user.run('kubectl bellwether where nginx'), new RegExp(IP))
})

test('release/install: npm installs the plugin from its file', async () => {
  const prefix = mkdtempSync(join(published.site.folder, 'npm-'))
  const file = join(published.folder, `kubectl-bellwether-${VERSION}.tgz`)
  await must(['npm', 'install', '--global', '--prefix', prefix, file])
  const env = { KUBECONFIG: lab.kubeconfig }
  const versions = await must([join(prefix, 'bin/kubectl-bellwether'), 'version'], { env })
  assert.match(versions, /^plugin +1\.2\.3$/m)
  assert.match(versions, new RegExp(`^speaker +${published.path}/bellwether:${VERSION}`, 'm'))
})

const remove = () =>
  user.run(`${user.read('docs/install.md', 'kubectl delete').join()} --ignore-not-found`)

test('release/install: Helm installs the chart from the registry', async () => {
  await remove()
  await user.run(...user.read('docs/install.md', 'helm install'))
  await ready(lab)
  await createPool()
  await assertServed()
  await assertReleasedImages()
})

/** Installs the substitute for MetalLB's chart, whose speakers announce the address. */
async function installMetallb(): Promise<void> {
  const chart = join(published.site.folder, 'metallb')
  const nodes = workers(3).map(ipv4)
  writeMetallbChart(chart, { path: await metallbSpeaker(), vips: [IP], nodes, legacyKey: true })
  await user.run(
    `kubectl create namespace ${NAMESPACE}`,
    `kubectl label namespace ${NAMESPACE} pod-security.kubernetes.io/enforce=privileged`,
    `helm -n ${NAMESPACE} install metallb ${chart}`,
    // No server answers its webhooks, so they would reject the pool.
    'kubectl delete validatingwebhookconfiguration metallb-webhook-configuration',
  )
  const owner = await get('deployment/metallb-controller', '{.metadata.uid}')
  await lab.apply(toChartObject(memberlistSecret('bm90IHNvIHNlY3JldCBrZX', owner)))
  await createPool()
  await user.run(`kubectl -n ${NAMESPACE} rollout status daemonset/metallb-speaker`)
}

test("release/install: the printed steps replace MetalLB's chart, and the client is served", async () => {
  await user.run(`helm -n ${NAMESPACE} uninstall bellwether --wait --cascade=foreground`)
  await remove()
  await installMetallb()
  await assertServed()
  const uids = () => get('deployment,daemonset,ipaddresspool', '{.items[*].metadata.uid}')
  const before = await uids()
  const { steps } = JSON.parse(
    await user.run('kubectl bellwether preflight -o json'),
  ) as PreflightReport
  await user.run(...steps.flatMap(({ commands }) => commands))
  await assertReleasedImages()
  await assertServed()
  assert.equal(await uids(), before)
})

test('release/install: the chart metallb has the same workloads, and takes the image of a mirror', async () => {
  const chart = `metallb oci://${published.path}/charts/metallb --version ${VERSION} -n ${NAMESPACE}`
  const templates = () => get('deployment,daemonset', '{.items[*].spec.template}')
  const before = await templates()
  await user.run(`helm upgrade ${chart} --reset-then-reuse-values`)
  assert.equal(await templates(), before)
  assert.match(
    await user.run(
      `helm template ${chart} --kube-version=1.34 --set image.repository=mirror.example.com/b`,
    ),
    /name: metallb-speaker$[^]*image: mirror\.example\.com\/b:1\.2\.3$/m,
  )
})
