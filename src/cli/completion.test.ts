import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { SCRIPTS, findNextWord, formatCompletions } from './completion.ts'
import type { CompletableCommand } from './completion.ts'

const COMMANDS: readonly CompletableCommand[] = [
  { name: 'status', summary: '' },
  { name: 'where', summary: '', operand: 'service' },
  { name: 'drain', summary: '', operand: 'node' },
  { name: 'completion', summary: '', operand: ['bash', 'zsh'] },
]

/** Returns the completions of a command line, or `<kind>`. */
const completionsOf = (...words: string[]): string[] => {
  const next = findNextWord(words, COMMANDS)
  return typeof next !== 'string' ? next.map(({ value }) => value) : [`<${next}>`]
}

for (const [words, expected] of [
  [[''], ['status', 'where', 'drain', 'completion']],
  [
    ['-n', 'web', ''],
    ['status', 'where', 'drain', 'completion'],
  ],
  [['where', ''], ['<service>']],
  [['where', 'nginx', ''], []],
  [['where', '-n', ''], ['<namespace>']],
  [['--kubeconfig', ''], ['<file>']],
  [['drain', '--dry-run', ''], ['<node>']],
  [
    ['status', '-o', ''],
    ['table', 'json', 'yaml'],
  ],
  [
    ['completion', ''],
    ['bash', 'zsh'],
  ],
  [['nonsense', ''], []],
] as const) {
  test(`cli/completion: ${words.join(' ')}…`, () => {
    assert.deepEqual(completionsOf(...words), expected)
  })
}

test('cli/completion: each command has its own flags', () => {
  assert.ok(completionsOf('drain', '--').includes('--force'))
  assert.ok(!completionsOf('status', '--').includes('--force'))
})

test('cli/completion: the response has the format of cobra', () => {
  const found = [{ value: 'nginx', description: '10.0.0.1' }, { value: 'other' }]
  assert.equal(formatCompletions('n', found), 'nginx\t10.0.0.1\n:4\n')
  assert.equal(formatCompletions('', 'file'), ':0\n')
})

test('cli/completion: the script works in bash', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-completion-'))
  try {
    const plugin = join(folder, 'kubectl-bellwether')
    // Returns its arguments as one completion.
    writeFileSync(plugin, '#!/bin/sh\nprintf "%s|" "$@"; printf "\\tdescription\\n:4\\n"\n')
    chmodSync(plugin, 0o755)
    const script = `${SCRIPTS.bash}
      COMP_WORDS=(kubectl-bellwether where -n web ngi) COMP_CWORD=4
      _kubectl_bellwether; printf '%s\\n' "\${COMPREPLY[@]}"`
    const env = { ...process.env, PATH: `${folder}:${process.env['PATH'] ?? ''}` }
    const output = execFileSync('bash', ['-c', script], { encoding: 'utf8', env })
    assert.equal(output, '__complete|where|-n|web|ngi|\n')
  } finally {
    rmSync(folder, { recursive: true })
  }
})
