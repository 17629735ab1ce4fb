import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must, run } from '../../../../tools/host/processes.ts'
import { reading } from './readings.ts'
import { passes, until } from './until.ts'

/** Each attempt is the last. */
const AT_ONCE = { timeoutMs: -1000 }

const messageOf = (wait: Promise<unknown>): Promise<string> =>
  wait.then(
    () => assert.fail('the wait has ended'),
    (error: Error) => error.message.replace(/^waited .*? s /, ''),
  )

test('lab/until: a failure prints the commands of the last attempt, with their output', async () => {
  const hasSixEntries = async () => {
    await run(['sh', '-c', 'echo no table >&2; exit 3'])
    return (await must(['echo', 'five entries'])).includes('six')
  }
  assert.deepEqual((await messageOf(until('six entries', hasSixEntries, AT_ONCE))).split('\n'), [
    'for six entries; last: false',
    '$ sh -c echo no table >&2; exit 3',
    '  no table',
    '  (ended with 3)',
    '$ echo five entries',
    '  five entries',
  ])
})

test('lab/until: a failure prints only its own readings, and only the last ones', async () => {
  let attempt = 0
  const limits = { timeoutMs: 20, everyMs: 1 }
  const [first, second] = await Promise.all([
    messageOf(until('a', () => reading(`attempt ${++attempt}`, { up: false }).up, limits)),
    messageOf(until('b', () => reading('log', '').includes('ready'), limits)),
  ])
  assert.equal(first, `for a; last: false\nattempt ${attempt}\n  { up: false }`)
  assert.equal(second, 'for b; last: false\nlog\n  (nothing)')
})

test('lab/until: a long reading keeps its beginning and its end', async () => {
  const log = `first ${'.'.repeat(100_000)} last`
  const message = await messageOf(until('a', () => reading('log', log) === '', AT_ONCE))
  assert.match(message, /first \.+\n {2}… \d+ more characters …\n {2}\.+ last$/)
  assert.ok(message.length < 7000, `${message.length} characters`)
})

test('lab/until: `passes` waits until its assertions pass', async () => {
  let attempts = 0
  await passes('the second attempt', () => assert.equal(++attempts, 2))
  assert.equal(attempts, 2)
})
