/**
 * Runs the test suites side by side, as many files at once as the machine has processors, and one more; simulations get
 * the processor time that these leave. Prints each failure at once and again at the end, with the command that repeats it
 * alone, the times of the suites, and those that this machine cannot run. With NO_SKIP=1, these are failures. Files that are
 * named always run. The last line is `N passed, N failed`.
 *
 *   node test/run.ts [suite…] [--only 'part of a test name'] [file…]
 */
import { globSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { matchesGlob, resolve } from 'node:path'
import { run } from 'node:test'
import { spec } from 'node:test/reporters'
import { parseArgs } from 'node:util'
import { inBackground } from './support/runner/background.ts'
import { END_FILE, notifyOfFailure } from './support/runner/file-processes.ts'
import { ON_DEMAND, SUITES } from './support/runner/suites.ts'
import type { Suite } from './support/runner/suites.ts'
import { SuiteTimes } from './support/runner/times.ts'

// Loaded when a suite needs it: a unit test has no use for the lab.
const removeTestLabs = async (fileCount?: number) =>
  (await import('./support/lab/test-labs.ts')).removeTestLabs(fileCount)
const selectFiles = async (suite: string, files: readonly string[]) =>
  (await import('./support/runner/needs.ts')).selectFiles(suite, files)
const canRunLab = async () =>
  (await (await import('./support/runner/machine.ts')).lab()) === undefined

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string' } },
})
const isSuite = (word: string): boolean => Object.hasOwn(SUITES, word)
const named: Suite = { files: positionals.filter((word) => !isSuite(word)), maxAtOnce: 1 }
const suites =
  positionals.length > 0
    ? [...positionals.filter(isSuite).flatMap((name) => SUITES[name] ?? []), named]
    : Object.entries(SUITES).flatMap(([name, suite]) => (ON_DEMAND.includes(name) ? [] : suite))

// All test files and the programs that they start load the same modules, which are compiled once.
process.env['NODE_COMPILE_CACHE'] ??= resolve('node_modules/.cache/compiled')
// The clusters use more memory and less processor time: the Go runtime collects garbage less often.
process.env['GOGC'] ??= '400'

/** A file that runs alone may belong to one of these suites. */
const isLong = (word: string): boolean =>
  word !== 'install' && (ON_DEMAND.includes(word) || !isSuite(word))
/**
 * Ends a test that hangs, so that the others still run and the result arrives. No bound of the product. A test in the
 * background can take as long as all other suites together.
 */
const timeoutMsOf = ({ isBackground }: Suite): number =>
  (positionals.some(isLong) || isBackground ? 180 : 20) * 60_000
/** Files that took longer are listed. */
const SLOW_MS = 5000
const PROCESSORS = availableParallelism()

/** Options of Node.js for test files. */
const optionsFor = (files: readonly string[]): string[] =>
  process.env['BELLWETHER_SOAK'] !== '1' &&
  files.some((file) => readFileSync(file, 'utf8').includes("'fast-check'"))
    ? ['--import', new URL('support/runner/fixed-seed.ts', import.meta.url).href]
    : []

interface Failure {
  readonly name: string
  readonly file: string
  readonly message: string
}

let passed = 0
const failures: Failure[] = []
const skipped: string[] = []

function fail(failure: Failure): void {
  failures.push(failure)
  report(failure)
}

function report({ name, file, message }: Failure): void {
  console.log(`\nFAILED  ${name}${file && ` (${file})`}\n  ${message.replaceAll('\n', '\n  ')}`)
}

/** Ends the test files that run. */
const interruption = new AbortController()

/** Runs the files in one process. */
async function runFiles(files: readonly string[], suite: Suite): Promise<void> {
  let [file = ''] = files
  // The timeout of a test ends neither a hook nor an endless loop.
  const silence = new AbortController()
  const watchdog = setTimeout(
    () => silence.abort(new Error('the file hangs: it reports no more results')),
    timeoutMsOf(suite) + 60_000,
  )
  const stream = run({
    ...(files.length > 1 ? { files: ['test/support/runner/batch.ts'], argv: files } : { files }),
    execArgv: ['--import', END_FILE, ...optionsFor(files)],
    timeout: timeoutMsOf(suite),
    signal: AbortSignal.any([interruption.signal, silence.signal]),
    ...(values.only === undefined ? {} : { testNamePatterns: [escape(values.only)] }),
  })
  // In test/support/runner/batch.ts, each file is a suite.
  stream.on('test:start', ({ name }) => {
    if (files.includes(name)) file = name
  })
  stream.on('test:complete', ({ name, details: { duration_ms: ms } }) => {
    watchdog.refresh()
    if (!files.includes(name) || ms < SLOW_MS) return
    console.log(`${(ms / 1000).toFixed(0).padStart(6)} s  ${name}`)
  })
  stream.on('test:pass', (event) => {
    if (event.details.type !== 'suite' && event.skip === undefined) passed++
  })
  stream.on('test:fail', (event) => {
    notifyOfFailure(file)
    const { error } = event.details
    // A parent fails with its children, which say why.
    if ('failureType' in error && error.failureType === 'subtestsFailed') return
    const { message } = error.cause instanceof Error ? error.cause : error
    fail({ name: event.name, file, message })
  })
  if (suite === named) {
    for await (const text of stream.compose(spec)) process.stdout.write(String(text))
  } else {
    stream.on('test:stderr', ({ message }) => process.stderr.write(message))
    for await (const _ of stream) void _
  }
  clearTimeout(watchdog)
  // Clusters that no file needs any more would take processor time from the other suites.
  if (keepsLabs || !usesLab(suite) || queues.get(suite)?.length !== 0) return
  const others = [...running.values()].filter((it) => it === suite).length - 1
  await removeTestLabs(others)
}

const escape = (text: string): RegExp => new RegExp(text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'))

const usesLab = ({ files }: Suite): boolean =>
  files.some((file) => file.startsWith('test/cluster/e2e/'))

/** Files of the suites that are prepared, by process. A suite whose preparation fails has none. */
const queues = new Map<Suite, string[][]>()
const preparing = new Set<Promise<void>>()
const running = new Map<Promise<void>, Suite>()

/** Returns the files that this machine can run, and records the others. */
async function listRunnable(suite: Suite): Promise<readonly string[]> {
  const files = [...new Set(suite.files.flatMap((pattern) => globSync(pattern).sort()))]
  if (suite === named) return files
  const selection = await selectFiles(nameOf(suite), files)
  for (const message of selection.skipped) {
    if (process.env['NO_SKIP'] === '1') fail({ name: 'skipped with NO_SKIP=1', file: '', message })
    else skipped.push(message)
  }
  return selection.runnable
}

async function prepare(suite: Suite): Promise<void> {
  try {
    const files = await listRunnable(suite)
    if (files.length > 0) await suite.prepare?.()
    const { processes = files.length, together = [] } = suite
    const byProcess = Map.groupBy(
      files,
      (file) =>
        together.find((pattern) => matchesGlob(file, pattern)) ?? files.indexOf(file) % processes,
    )
    queues.set(suite, [...byProcess.values()])
  } catch (error) {
    fail({ name: `preparation of ${suite.files.join(' ')}`, file: '', message: String(error) })
  }
}

/** Returns whether a file of the suite may start now. */
function hasRoom(suite: Suite): boolean {
  const isPeer = (other: Suite) => other.isBackground === suite.isBackground
  const peers = [...running.values()].filter(isPeer)
  if (peers.filter((it) => it === suite).length === suite.maxAtOnce) return false
  if (suite.isBackground) return peers.length < PROCESSORS
  const waiting = suites.filter((it) => isPeer(it) && queues.get(it)?.length)
  const isLast = preparing.size === 0 && [...peers, ...waiting].every((it) => it === suite)
  return peers.length < (suite.isLight && isLast ? 2 * PROCESSORS : PROCESSORS + 1)
}

const times = new SuiteTimes()
const nameOf = (suite: Suite): string =>
  Object.keys(SUITES).find((name) => SUITES[name] === suite) ?? 'named files'

/** Starts the next file, if one may start now. */
function startNext(): boolean {
  const suite = suites.find((suite) => queues.get(suite)?.length && hasRoom(suite))
  if (suite === undefined) return false
  const files = queues.get(suite)?.shift() ?? []
  const work = () => times.measure(nameOf(suite), () => runFiles(files, suite))
  const ended = (suite.isBackground ? inBackground(work) : work()).finally(() =>
    running.delete(ended),
  )
  running.set(ended, suite)
  return true
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    queues.clear()
    interruption.abort()
  })
}

// KEEP_LAB=1 leaves the clusters up for the next run. Without it, one that is up is left of an interrupted run.
const keepsLabs = process.env['KEEP_LAB'] === '1' || !suites.some(usesLab) || !(await canRunLab())
if (!keepsLabs) await removeTestLabs()

for (const suite of suites) {
  const ended = times
    .measure('preparation', () => prepare(suite))
    .finally(() => preparing.delete(ended))
  preparing.add(ended)
}
while (running.size + preparing.size > 0) {
  await Promise.race([...running.keys(), ...preparing])
  while (startNext());
}

if (!keepsLabs) await removeTestLabs()

if (suites.some((suite) => suite !== named)) console.log(`\n${times.format()}`)

// The shell of the user may have no Node.js, or an old one: then `make` has installed this one for itself.
const node = process.execPath.includes('/bellwether/node-') ? process.execPath : 'node'
for (const failure of failures) {
  report(failure)
  const { name, file } = failure
  if (file === '') continue
  console.log(`  alone: ${node} test/run.ts ${file} --only '${name.replaceAll("'", "'\\''")}'`)
}
if (skipped.length > 0) console.log(`\nSkipped on this machine:\n  ${skipped.sort().join('\n  ')}`)
if (passed + failures.length === 0) fail({ name: 'no test ran', file: '', message: '' })
console.log(`\n${passed} passed, ${failures.length} failed`)
process.exitCode = failures.length > 0 ? 1 : 0
