/** Solicited-node groups that the kernel has joined. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { after, before, test } from 'node:test'
import { must } from '../../../../tools/host/processes.ts'
import { ensureRawSocket } from '../../../support/lab/software/raw-socket.ts'
import {
  NODE,
  addCable,
  createNamespaces,
  inNamespace,
  removeNamespaces,
  script,
} from './packet-namespaces.ts'

before(ensureRawSocket)
before(createNamespaces)
after(removeNamespaces)

const readIfindex = async (name: string) =>
  Number(/^(\d+):/.exec(await must(['ip', '-n', NODE, '-o', 'link', 'show', name]))?.[1])

/** Checks the number of groups of this test: those ending in ff77:XXXX. */
async function assertJoined(name: string, count: number): Promise<void> {
  const all = await must(['ip', '-n', NODE, '-6', 'maddr', 'show', 'dev', name])
  const groups = all.match(/ff02::1:ff77:\w+/g) ?? []
  assert.equal(groups.length, count, `${groups.length} groups, not ${count}: ${groups.join(' ')}`)
}

test('netns/solicited-node-groups: joins exactly the given groups, more than one socket can hold', async () => {
  const [file = '', ...args] = inNamespace(NODE, process.execPath, script('layer2/groups-process'))
  const child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  /** Returns the names of logged events. */
  const set = async (groups: readonly object[]): Promise<string[]> => {
    child.stdin.write(`${JSON.stringify(groups)}\n`)
    const logged: string[] = []
    for (;;) {
      const { value: line } = (await lines.next()) as { value: string | undefined }
      if (line === 'done' || line === undefined) return logged
      logged.push(line)
    }
  }
  const groups = (name: string, index: number, count: number) =>
    Array.from({ length: count }, (_, i) => ({
      interface: name,
      index,
      group: `ff02::1:ff77:${(i + 1).toString(16)}`,
    }))

  const eth0 = await readIfindex('eth0')
  const many = groups('eth0', eth0, 3000)
  assert.deepEqual(await set(many), [])
  await assertJoined('eth0', 3000)
  assert.deepEqual(await set(many.slice(2990)), [])
  await assertJoined('eth0', 10)

  assert.deepEqual(await set(groups('gone', 9999, 1)), ['multicast-group-join-failed'])
  await assertJoined('eth0', 0)

  await addCable('eth1', '02:00:00:00:77:02')
  const first = await readIfindex('eth1')
  assert.deepEqual(await set(groups('eth1', first, 2)), [])
  await must(['ip', '-n', NODE, 'link', 'del', 'eth1'])
  await addCable('eth1', '02:00:00:00:77:02')
  const second = await readIfindex('eth1')
  assert.notEqual(second, first)
  await set(groups('eth1', second, 2))
  await assertJoined('eth1', 2)

  child.stdin.end()
  assert.deepEqual(await once(child, 'exit'), [0, null])
  await assertJoined('eth1', 0)
})
