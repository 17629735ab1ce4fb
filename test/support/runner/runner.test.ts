import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { getPriority } from 'node:os'
import { test } from 'node:test'
import { must } from '../../../tools/host/processes.ts'
import { inBackground } from './background.ts'
import { SUITES } from './suites.ts'
import { SuiteTimes } from './times.ts'

test('runner: each test file belongs to a suite, an end-to-end file to only one', () => {
  const files = Object.values(SUITES).flatMap((suite) => globSync([...suite.files]))
  for (const file of globSync('{src,test,tools}/**/*.test.ts')) {
    const count = files.filter((it) => it === file).length
    assert.ok(
      file.startsWith('test/cluster/e2e/') ? count === 1 : count > 0,
      `${file}: ${count} suites`,
    )
  }
})

test(
  'runner: a suite has the processor time of its processes and their children',
  { skip: process.platform !== 'linux' },
  async () => {
    const times = new SuiteTimes()
    const spin = 'while (process.cpuUsage().user + process.cpuUsage().system < 600_000);'
    await times.measure('busy', async () => {
      await must(['sh', '-c', '"$0" -e "$1"; true', process.execPath, spin])
    })
    await times.measure('quiet', async () => void (await must(['true'])))
    assert.match(times.format(), /^busy .* [1-9]\d* s\nquiet .* 0 s$/m)
  },
)

test('runner: only processes in the background have a low priority', async () => {
  // `cat` ends with its input, which is closed after the priority is set.
  const argv = ['sh', '-c', 'cat; "$0" -p "String(os.getPriority())"', process.execPath]
  const readNice = async () => Number(await must(argv))
  assert.equal(await inBackground(readNice), Math.max(10, getPriority()))
  assert.equal(await readNice(), getPriority())
})
