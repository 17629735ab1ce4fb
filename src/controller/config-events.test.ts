import assert from 'node:assert/strict'
import { test } from 'node:test'
import { flushPromises } from '../../test/fakes/clock.ts'
import { FakeCluster } from '../../test/fakes/cluster.ts'
import { BGP_ADVERTISEMENTS, BGP_PEERS, L2_ADVERTISEMENTS } from '../ports/resources.ts'
import { recordConfigEvents } from './config-events.ts'

for (const [resource, key, spec] of [
  [L2_ADVERTISEMENTS, 'bellwether.io/all-nodes', {}],
  [BGP_ADVERTISEMENTS, 'bellwether.io/link-bandwidth', {}],
  [BGP_PEERS, 'bellwether.io/ttl-security', { myASN: 1, peerASN: 2, peerAddress: '10.0.0.1' }],
] as const) {
  test(`config-events: a wrong value and a misspelled key on the kind ${resource.kind}`, async (t) => {
    const cluster = new FakeCluster()
    const annotations = { [key]: 'yes', [`${key}s`]: 'true' }
    await cluster.create(resource, { metadata: { namespace: 'n', name: 'x', annotations }, spec })
    const events: string[] = []
    recordConfigEvents({ cluster, signal: t.signal }, 'n', (_object, _resource, event) => {
      events.push(`${event.reason} ${event.message}`)
    })
    await flushPromises()
    assert.deepEqual(events, [
      `ConfigurationError metadata.annotations["${key}"]: expected "true" or "false", got "yes"`,
      `FieldIgnored metadata.annotations["${key}s"]: unknown annotation, did you mean ${key}?`,
    ])
  })
}
