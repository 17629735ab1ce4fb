/**
 * The rule for all remedies: one begins with what the Service's own team can do without harm. It never begins with opening another
 * team's pool, or with deleting a Service that works.
 */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { healthy, slice } from '../../../test/fakes/snapshot.ts'
import type { Obj } from '../../../test/fakes/snapshot.ts'
import { parseAdvice } from '../../core/reasons/advice.ts'
import { IP_ADDRESS_POOLS, SERVICES } from '../../ports/resources.ts'
import { explain } from '../../report/explain/explain.ts'
import { reportStatus } from '../../report/status.ts'

/** Returns the text before the first alternative or further step. */
const firstStep = (remedy: string): string => remedy.split(/; |, (?:or|and)\b|\. /)[0] ?? ''

const DELETES = /^(delete|recreate) (?!--).*(Service|\$\{(it|subject)\})/i
const OPENS =
  /^(add|change|remove|set) .*(serviceAllocation|serviceSelectors|spec\.(autoAssign|disable))/i

/** Texts in the source that begin so, and why they may. */
const EXCEPTIONS = [
  // These Services have no address.
  'recreate Service ${key} without clusterIP: None',
  'recreate Service ${key} ${change}: spec.loadBalancerClass is immutable',
  // Later steps of a remedy.
  "recreate ${subject} ${served === undefined ? 'without a class' : ",
  'delete unused Services',
  'delete unused Services and shorten its bellwether.io/retain-addresses',
  'set spec.disable of the Eip of pool ${name} to false',
  'add ${namespace} to spec.serviceAllocation.namespaces of IPAddressPool ${name}',
  'change spec.serviceAllocation.serviceSelectors of IPAddressPool ${name} to select Service ${key}',
]

test('remedy rule: no text in the source begins with a deletion, or with opening a pool', () => {
  const root = join(import.meta.dirname, '../..')
  const texts = globSync('**/*.ts', { cwd: root, exclude: ['**/*.test.ts'] }).flatMap((file) => {
    const literals = readFileSync(join(root, file), 'utf8').matchAll(/(['`])([a-z]+ .*?)\1/gi)
    return Array.from(literals, ([, , text = '']) => firstStep(text))
  })
  const found = texts.filter((it) => DELETES.test(it) || OPENS.test(it))
  assert.deepEqual(new Set(found), new Set(EXCEPTIONS))
})

const IP = '10.0.0.1'
const REQUESTS = {
  'the address': { 'metallb.io/loadBalancerIPs': IP },
  'the pool': { 'metallb.io/address-pool': 'theirs' },
  nothing: {},
}
const POOLS = {
  'for its namespace': { serviceAllocation: { namespaces: ['them'] } },
  'for its labels': { serviceAllocation: { serviceSelectors: [{ matchLabels: { of: 'them' } }] } },
  'for all': {},
}
const HOLDERS = {
  'the same port': [{}, {}],
  'another port': [{ ports: [{ port: 443 }] }, {}],
  'a finalizer': [{}, { deletionTimestamp: '2026-01-02T03:00:00Z', finalizers: ['example.com/a'] }],
} as const
const OWN_POOL = { addresses: ['10.9.0.1/32'], serviceAllocation: { namespaces: ['d'] } }

/** Returns what the Warning, `explain` and `status` advise for d/web. */
async function readFixes(it: FakeController) {
  await it.waitUntilIdle()
  const list = async (resource: typeof SERVICES) =>
    (await it.cluster.list(resource, {})) as unknown as Obj[]
  const [services, pools] = [await list(SERVICES), await list(IP_ADDRESS_POOLS)]
  const labels = { 'kubernetes.io/service-name': 'web' }
  const endpointSlices = [
    { ...slice('web', [{ node: 'w1' }]), metadata: { namespace: 'd', labels } },
  ]
  const status = { node: 'w1', serviceNamespace: 'd', serviceName: 'web' }
  const l2Statuses = ((await it.addresses())['web'] ?? []).map(() => ({
    metadata: { name: 'l2' },
    status,
  }))
  const snapshot = healthy({ services, pools, endpointSlices, l2Statuses, views: {} })
  const { remedy } = parseAdvice(it.warnings.get('web') ?? '', 'see nothing')
  const problem = reportStatus(snapshot).problems.find(({ services }) => services.includes('d/web'))
  assert.deepEqual([explain(snapshot, 'd/web').advice, problem?.remedy], [remedy, remedy])
  return { remedy, object: problem?.object }
}

for (const [requested, annotations] of Object.entries(REQUESTS)) {
  test(`remedy rule: a Service requests ${requested} beside another team`, async () => {
    for (const [audience, spec] of Object.entries(POOLS)) {
      for (const [state, [holder, metadata]] of Object.entries(HOLDERS)) {
        for (const hasOwnPool of [true, false]) {
          const it = await startController({ theirs: [{ addresses: [`${IP}/32`], ...spec }] })
          if (hasOwnPool) await it.pool('own', { ...OWN_POOL, autoAssign: false })
          await it.service('db', holder, { namespace: 'them', labels: { of: 'them' }, ...metadata })
          await it.waitUntilIdle()
          await it.service('web', {}, { annotations })
          const { remedy, object } = await readFixes(it)
          const situation = `a pool ${audience}, a holder with ${state}: ${object}: ${remedy}`
          const isClosed = 'serviceAllocation' in spec
          assert.doesNotMatch(
            firstStep(remedy),
            isClosed ? /them\/db|theirs/ : /them\/db/,
            situation,
          )
          assert.doesNotMatch(remedy, /delete that/, situation)
          if (isClosed && hasOwnPool) assert.match(firstStep(remedy), /\bown$/, situation)
          if (requested === 'the address' || (isClosed && requested === 'the pool'))
            assert.equal(object, 'Service/d/web', situation)
        }
      }
    }
  })

  test(`remedy rule: a Service that requests ${requested} should not give up an address for a mistake in its pool`, async () => {
    const addresses = [`${IP}/32`]
    const it = await startController({ theirs: [{ addresses }] })
    await it.service('web', {}, { annotations })
    await it.waitUntilIdle()
    await it.pool('theirs', { addresses, serviceAllocation: { namespaces: ['typo'] } })
    await it.waitUntilIdle()
    await it.clock.advance(60_000)
    assert.deepEqual(await it.addresses(), { web: [IP] })
    const { remedy, object } = await readFixes(it)
    assert.equal(object, 'IPAddressPool/theirs')
    assert.match(
      remedy,
      /^correct IPAddressPool theirs if it excludes Service d\/web by mistake: add d /,
    )
  })
}
