import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Lab } from '../lab.ts'
import { podCidrs, workers } from '../network/topology.ts'
import { readEntries, readPaths } from './connection-paths.ts'

const [host, port] = ['172.18.27.10', 40_000]

test('connection-paths: an entry of an earlier connection counts only if there is no other', async () => {
  /** Nodes that have the entry, each with a pod of its own. */
  const knowing = ['w3']
  const exec = (node: string) => {
    const stdout = workers(3)
      .filter(({ name }) => name === node && knowing.includes(name))
      .map((it) => podCidrs(it)[0].replace('0/24', '5'))
      .map(
        (pod) => `src=172.18.0.100 dst=${host} sport=${port} dport=80 src=${pod} dst=172.18.0.100`,
      )
      .join()
    return Promise.resolve({ code: 0, stdout, stderr: '', timedOut: false })
  }
  const lab: Pick<Lab, 'nodes' | 'exec'> = { nodes: ['w1', 'w2', 'w3'], exec }
  const earlier = await readEntries(lab)
  const readPath = async () => (await readPaths(lab, earlier))({ host, port })
  assert.deepEqual(await readPath(), { entryNode: 'w3', podNode: 'w3' })
  knowing.push('w2')
  assert.deepEqual(await readPath(), { entryNode: 'w2', podNode: 'w2' })
})
