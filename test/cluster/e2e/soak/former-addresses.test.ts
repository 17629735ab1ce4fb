/** Part of `make soak`: after a long mistake with a pool, a restore and a rollback, clients reach each Service at its address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { PREVIOUS_ADDRESSES } from '../../../../src/core/config/annotations.ts'
import type { KubeObject } from '../../../../src/ports/cluster.ts'
import { NAMESPACE, poolYaml, ready } from '../../../support/lab/product/bellwether.ts'
import { events, externalIps } from '../../../support/lab/product/services.ts'
import type { ServiceOptions } from '../../../support/lab/product/services.ts'
import { releaseImage, releaseManifest } from '../../../support/lab/software/former-releases.ts'
import { passes } from '../../../support/lab/timing/until.ts'
import { RELEASE } from '../../../support/releases.ts'
import { needsHistory } from '../../../support/runner/history.ts'
import { fixture, getJson, installFull, lab, uninstall } from '../harness.ts'

const RIGHT = ['172.18.19.10-172.18.19.30', 'fd00:18::19:10-fd00:18::19:30']
const TYPO = ['172.18.91.10-172.18.91.30', 'fd00:18::91:10-fd00:18::91:30']
const vips = fixture('former', RIGHT)
const { namespace } = vips

const shared = { annotations: { 'metallb.io/allow-shared-ip': 'former' } }
/** In the order of their creation, which is not that of their names. */
const SERVICES: Readonly<Record<string, ServiceOptions>> = {
  gap: { spec: { ipFamilyPolicy: 'RequireDualStack' } },
  web: {},
  several: { annotations: { 'bellwether.io/address-count': '2' } },
  'shared-too': shared,
  shared,
  dual: { spec: { ipFamilyPolicy: 'RequireDualStack' } },
}
const NAMES = Object.keys(SERVICES).slice(1)
/** Each Service has its own port, so that only the right one answers. */
const portOf = (name: string) => 8001 + NAMES.indexOf(name)

type Addresses = Readonly<Record<string, readonly string[]>>

async function readAddresses(): Promise<Addresses> {
  const entries = NAMES.map(async (it) => [it, await externalIps(lab, vips.key(it))] as const)
  return Object.fromEntries(await Promise.all(entries))
}

const allowSeveral = () =>
  lab.kubectl(
    '-n',
    NAMESPACE,
    'annotate',
    'ipaddresspool',
    namespace,
    'bellwether.io/max-address-count=2',
  )

vips.before(async () => {
  await allowSeveral()
  for (const [name, { spec, ...options }] of Object.entries(SERVICES)) {
    const ports = [{ name: 'http', port: portOf(name), targetPort: 80 }]
    await vips.expose(name, { ...options, spec: { ...spec, ports } })
  }
  await lab.kubectl('-n', namespace, 'delete', 'service', 'gap')
})

async function expectServed(expected: Addresses): Promise<void> {
  await passes('the addresses', async () => assert.deepEqual(await readAddresses(), expected))
  for (const [name, ips] of Object.entries(expected)) {
    for (const ip of ips) {
      const url = `http://${ip.includes(':') ? `[${ip}]` : ip}:${portOf(name)}/`
      await passes(url, async () => {
        const { stdout, stderr } = await lab.exec('client', `curl -gsS -m 2 '${url}'`)
        assert.match(stdout, /Welcome to nginx!/, `${name} at ${url}: ${stderr}`)
      })
    }
  }
}

const listServices = async () =>
  (await getJson<{ items: KubeObject[] }>('-n', namespace, 'get', 'services')).items

const expectRecords = () =>
  passes('the records', async () => {
    const records = (await listServices()).flatMap(
      (it) => it.metadata.annotations?.[PREVIOUS_ADDRESSES] ?? [],
    )
    assert.equal(records.length, NAMES.length, records.join('\n'))
  })

/** The duration is the mistake itself, not a wait for its effect. The leader changes meanwhile. */
async function mistypeRange(ms: number): Promise<void> {
  await lab.apply(poolYaml(namespace, TYPO))
  await passes('the mistyped addresses', async () => {
    const ips = Object.values(await readAddresses()).flat()
    assert.deepEqual(
      ips.map((ip) => /[.:]91[.:]/.test(ip)),
      Array<boolean>(7).fill(true),
      ips.join(),
    )
    assert.match((await events(lab, 'Service', vips.key('web'))).join('\n'), /Warning AddressLost/)
  })
  await Promise.all([delay(ms), restartControllers()])
  await lab.apply(poolYaml(namespace, RIGHT))
}

async function restartControllers(): Promise<void> {
  await lab.kubectl('-n', NAMESPACE, 'delete', 'pods', '-l', 'component=controller')
  await ready(lab)
}

/** Keeps what backup tools keep: annotations, but no status, cluster IPs or node ports. */
async function restoreIntoNewInstallation(): Promise<void> {
  const backup = await listServices()
  await lab.kubectl('-n', namespace, 'delete', 'services', '--all')
  await uninstall()
  await installFull()
  await lab.apply(poolYaml(namespace, RIGHT))
  await allowSeveral()
  for (const { metadata, spec } of backup) {
    const { name, annotations } = metadata
    const { clusterIP: _ip, clusterIPs: _ips, ...rest } = spec as Record<string, unknown>
    const ports = [{ name: 'http', port: portOf(name), targetPort: 80 }]
    const restored = { metadata: { namespace, name, annotations }, spec: { ...rest, ports } }
    await lab.apply({ apiVersion: 'v1', kind: 'Service', ...restored })
  }
}

test('soak/former-addresses: a typo that lasts five minutes', async () => {
  const before = await readAddresses()
  await expectServed(before)
  await mistypeRange(300_000)
  await expectServed(before)
})

test('soak/former-addresses: a restore into a new installation', async () => {
  const before = await readAddresses()
  await restoreIntoNewInstallation()
  await expectServed(before)
})

test(
  `soak/former-addresses: both after a rollback to ${RELEASE} and an upgrade`,
  needsHistory(),
  async () => {
    const before = await readAddresses()
    await lab.loadImage(await releaseImage(RELEASE))
    await lab.apply(await releaseManifest(RELEASE))
    await ready(lab)
    await expectRecords()
    await expectServed(before)

    const moved = { ...before, web: ['172.18.19.25'] }
    const annotate = (text: string) =>
      lab.kubectl('-n', namespace, 'annotate', 'service', 'web', text)
    await annotate('metallb.io/loadBalancerIPs=172.18.19.25')
    await expectServed(moved)
    await annotate('metallb.io/loadBalancerIPs-')

    await installFull()
    await expectRecords()
    await expectServed(moved)
    await mistypeRange(90_000)
    await expectServed(moved)
    await restoreIntoNewInstallation()
    await expectServed(moved)
  },
)
