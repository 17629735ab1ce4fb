import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, pod } from '../../../test/fakes/snapshot.ts'
import { runDoctor } from './doctor.ts'
import type { ClusterEnvironment } from './environment.ts'

/** The check needs only the pods. */
const UNREADABLE = new Proxy({} as ClusterEnvironment, {
  get: () => ({ unavailable: 'forbidden' }),
})

for (const [limits, expected] of [
  [{ cpu: '100m', memory: '128Mi' }, 'cpu 100m, memory 128Mi'],
  [{ cpu: '2', memory: '1Gi' }, 'cpu 2'],
  [{ memory: '512M' }, 'memory 512M'],
  [{ memory: '129e6' }, 'memory 129e6'],
  [{ memory: '107374182400m' }, 'memory 107374182400m'],
  [{ memory: '512Mi', 'ephemeral-storage': '1Mi' }, undefined],
  [{ cpu: '0', memory: '0' }, undefined],
] as const) {
  test(`doctor: resource limits ${JSON.stringify(limits)}`, () => {
    const containers = [
      { name: 'speaker', resources: { limits } },
      { name: 'sidecar', resources: { limits: { cpu: '10m' } } },
    ]
    const speakers = ['w1', 'w2', 'w3'].map((nodeName) => ({
      ...pod('speaker', nodeName),
      spec: { nodeName, containers },
    }))
    const checks = runDoctor(healthy({ pods: speakers }), UNREADABLE)
    assert.deepEqual(
      checks
        .filter(({ name }) => name === 'resource limits')
        .map(({ status, text }) => [status, text.split(': ')[0]]),
      expected ? [['warning', `speaker has ${expected}`]] : [],
    )
  })
}
