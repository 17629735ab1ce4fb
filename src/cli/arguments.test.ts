import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseArguments } from './arguments.ts'
import type { Invocation } from './arguments.ts'

function parse(...argv: string[]): Invocation {
  const parsed = parseArguments(argv)
  assert.deepEqual(parsed.problems, [])
  return parsed
}

test('cli/arguments: flags can precede or follow the command, as in kubectl', () => {
  for (const argv of [
    ['-n', 'web', '-o', 'json', 'where', 'nginx'],
    ['where', 'nginx', '--namespace=web', '--output', 'json'],
    ['where', '-nweb', 'nginx', '-ojson'],
  ]) {
    const { command, operands, options } = parse(...argv)
    assert.deepEqual([command, operands], ['where', ['nginx']])
    assert.deepEqual([options.namespace, options.output], ['web', 'json'])
  }
})

test('cli/arguments: without flags, each option has its default', () => {
  assert.deepEqual(parse('status').options, {
    kubeconfig: undefined,
    context: undefined,
    namespace: undefined,
    metallbNamespace: 'metallb-system',
    hasMetallbNamespace: false,
    requestTimeoutMs: 10_000,
    timeoutMs: 120_000,
    trace: undefined,
    port: undefined,
    waitForConnections: false,
    filenames: [],
    excluded: [],
    output: 'table',
    dryRun: false,
    strict: false,
    force: false,
    yes: false,
    help: false,
  })
})

for (const [text, ms] of [
  ['30s', 30_000],
  ['1m30s', 90_000],
  ['7', 7000],
  ['0', Infinity],
] as const) {
  test(`cli/arguments: the timeout ${text}`, () => {
    assert.equal(parse('status', '--request-timeout', text).options.requestTimeoutMs, ms)
  })
}

test('cli/arguments: all problems are reported together', () => {
  const parsed = parseArguments([
    'status',
    '--wide',
    '-o',
    'xml',
    '--request-timeout=soon',
    '--dry-run',
    '--help=maybe',
    '--context',
  ])
  assert.equal(parsed.command, 'status')
  assert.deepEqual(parsed.problems, [
    'unknown flag --wide',
    '--dry-run is only a flag of drain, undrain, adopt',
    '--help: expected true or false, got "maybe"',
    '--context needs a value: NAME',
    '--output: expected one of table, json, yaml, got "xml"',
    '--request-timeout: expected a duration like 30s or 2m, got "soon"',
  ])
})

test('cli/arguments: words after -- are operands', () => {
  assert.deepEqual(parse('where', '--', '-n').operands, ['-n'])
})
