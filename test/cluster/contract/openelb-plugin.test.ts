/** The kinds of OpenELB in a real API server, and the commands of the plugin that read them. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import * as fc from 'fast-check'
import { buildCrd } from '../../../src/core/config/crd/build-crd.ts'
import { OPENELB_RESOURCES } from '../../../src/core/openelb/crd/resources.ts'
import { until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE, startInstalledApiServer } from './installed-manifest.ts'
import { VIEWER, createUser, runPluginAs } from './plugin-users.ts'
import { anyObject, anyText, dryRun, writeFiles } from './written-files.ts'

const ROLES = [...VIEWER, 'metallb-system:migrator', `${NAMESPACE}/migrator`]
const DEFINITIONS = OPENELB_RESOURCES.map((resource) => JSON.stringify(buildCrd(resource)))

const object = (kind: string, name: string, spec: object) => ({
  apiVersion: 'network.kubesphere.io/v1alpha2',
  kind,
  metadata: { name },
  spec,
})

const EIP = object('Eip', 'eip-pool', {
  address: '172.18.0.10-172.18.0.30',
  protocol: 'layer2',
  interface: 'eth0',
})
const BGP_PEER = object('BgpPeer', 'router', {
  conf: { neighborAddress: '172.22.0.2', peerAs: 50000, authPassword: 'secret' },
  afiSafis: [{ config: { family: { afi: 'AFI_IP', safi: 'SAFI_UNICAST' }, enabled: true } }],
})

/** OpenELB's definitions refuse it from Kubernetes 1.36 on. */
const LARGE_AS = 4_200_000_001

let api: ApiServer
let migrator: string
before(async () => {
  api = await startInstalledApiServer()
  await api.apply(
    readFileSync(new URL('../../../manifests/plugin-rbac.yaml', import.meta.url), 'utf8'),
  )
  migrator = await createUser(api, 'migrator', ROLES)
  // As in the definitions of OpenELB.
  const int32 = '"format":"int32"'
  for (const definition of DEFINITIONS) {
    const old = definition.replaceAll(/"minimum":0,"maximum":4294967295/g, int32)
    await api.apply(old.replaceAll(`${int32},"format":"int64"`, int32))
  }
  for (const it of [EIP, object('BgpConf', 'default', { as: 50001 }), BGP_PEER]) {
    await until(`the kind ${it.kind}`, () => api.apply(it))
  }
  for (const definition of DEFINITIONS) await api.apply(definition)
  const large = object('BgpConf', 'default', { as: LARGE_AS })
  await until('the new definitions', async () => {
    await api.apply(large)
    return api.kubectl('get', 'eips,bgppeers.network.kubesphere.io')
  })
})
after(() => api.stop())
const folder = mkdtempSync(join(tmpdir(), 'bellwether-written-'))
after(() => rmSync(folder, { recursive: true }))

test('openelb: the definitions replace those of OpenELB, and its objects stay', async () => {
  const table = await api.kubectl('get', 'eip')
  assert.match(table, /^NAME +CIDR +USAGE +TOTAL\neip-pool +172\.18\.0\.10-172\.18\.0\.30 *$/m)
  const old = await api.kubectl('get', 'eips.v1alpha1.network.kubesphere.io', '-o', 'name')
  assert.equal(old.trim(), 'eip.network.kubesphere.io/eip-pool')
})

test('openelb: kubectl applies the output of convert', async () => {
  const { exit, out, err } = await runPluginAs(migrator, 'convert', 'openelb')
  assert.equal(exit, 0, err)
  const applied = await api.apply(out)
  assert.deepEqual(applied.trim().split('\n'), [
    'ipaddresspool.metallb.io/eip-pool created',
    'l2advertisement.metallb.io/eip-pool created',
    'secret/router-password created',
    'bgppeer.metallb.io/router created',
  ])
})

test('openelb: adopt removes the labels of pools, advertisements, peers and Secrets', async () => {
  await api.apply((await runPluginAs(migrator, 'convert', 'openelb')).out)
  const label = async (value: string, ...names: string[]) =>
    api.kubectl('label', '-n', NAMESPACE, ...names, value)
  await label('bellwether.io/eip=eip-pool', 'ipaddresspool/eip-pool', 'l2advertisement/eip-pool')
  await label('bellwether.io/bgp-peer=router', 'bgppeer/router', 'secret/router-password')
  const { exit, out, err } = await runPluginAs(migrator, 'adopt')
  assert.equal(exit, 0, err)
  assert.match(out, /IPAddressPool\/eip-pool\nL2Advertisement\/eip-pool\nBGPPeer\/router\n/)
  const kinds = 'ipaddresspools,l2advertisements,bgppeers,secrets'
  const labels = await api.kubectl('get', kinds, '-n', NAMESPACE, '-o', 'jsonpath={..labels}')
  assert.doesNotMatch(labels, /bellwether\.io/)
})

test('convert: converts a file as the API server would store it, or refuses it, too', async () => {
  const cases = await fc.sample(anyObject, { seed: 1, numRuns: 300 })
  const texts = cases.map(
    ({ kind, lines }, i) =>
      `apiVersion: network.kubesphere.io/v1alpha2\nkind: ${kind}\nmetadata:\n  name: o${i}\n${lines}`,
  )
  const files = writeFiles(join(folder, 'written'), texts)
  const { objects } = await dryRun(api, join(folder, 'written'))
  assert.ok(objects.length > 50 && objects.length < 250, `${objects.length} are accepted`)
  const conf = object('BgpConf', 'default', { as: 64_600 })
  const [confFile = '', ...storedFiles] = writeFiles(
    join(folder, 'stored'),
    [conf, ...objects].map((it) => JSON.stringify(it)),
  )
  const convert = (file = '') =>
    runPluginAs(migrator, 'convert', 'openelb', '-f', `${confFile},${file}`)
  const outputs: string[] = []
  for (const [i, { kind, field }] of cases.entries()) {
    const result = await convert(files[i])
    const stored = objects.findIndex(({ metadata }) => metadata.name === `o${i}`)
    const details = `${texts[i]}\n${result.out}${result.err}`
    if (stored >= 0) {
      const expected = await convert(storedFiles[stored])
      const withoutFile = (it: typeof result) => ({
        ...it,
        out: it.out.replace(/^# \S+: [^]*?\n#\n/, ''),
      })
      assert.deepEqual(withoutFile(result), withoutFile(expected), details)
      // No label can have some of the texts that the API server stores. A comment on a line says only how it was read.
      if (field !== 'rack') assert.doesNotMatch(result.out, /\.yaml: (?!lines? \d)/, details)
      if (result.exit === 0) outputs.push(result.out)
      continue
    }
    assert.ok(result.exit === 1 || result.exit === 2, details)
    assert.doesNotMatch(result.out, /^kind: /m, details)
    const message = (result.out + result.err).replaceAll('\n# ', ' ')
    const place = result.exit === 2 ? 'line \\d' : `${kind}/o${i} .*${field}`
    assert.match(message, new RegExp(`${files[i]}: .*${place}`), details)
  }
  writeFiles(join(folder, 'converted'), outputs)
  assert.equal((await dryRun(api, join(folder, 'converted'))).errors, '')
})

test('convert: the API server gets the passwords that MetalLB had', async () => {
  const passwords = await fc.sample(anyText, { seed: 1, numRuns: 200 })
  const peers = passwords.map((password, i) => ({
    'my-asn': 1,
    'peer-asn': 2,
    'peer-address': `10.0.0.${i + 1}`,
    'peer-port': 0,
    password,
  }))
  // The name that the chart gave it in the release `lb`.
  const metadata = { name: 'lb-metallb', namespace: NAMESPACE }
  const data = { config: JSON.stringify({ peers }) }
  await api.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data })
  const { exit, out, err } = await runPluginAs(api.kubeconfig, 'convert', 'metallb')
  assert.deepEqual([exit, err], [0, ''])
  writeFiles(join(folder, 'peers'), [out])
  const { objects, errors } = await dryRun(api, join(folder, 'peers'))
  assert.equal(errors, '')
  assert.deepEqual(
    objects.map(({ spec }) => [spec?.['password'], spec?.['peerPort']]),
    passwords.map((password) => [password, 179]),
  )
})
