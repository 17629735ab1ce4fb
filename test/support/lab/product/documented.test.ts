import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandsBelow, findCommands } from './documented.ts'

const block = (language: string, ...lines: string[]) =>
  ['```' + language, ...lines, '```'].join('\n')
const page = (...parts: string[]) => parts.join('\n\n')

test('documented: a section ends at the next heading', () => {
  const markdown = page(
    '## Before',
    block('sh', 'echo before'),
    '## Steps',
    block('sh', 'echo one', 'echo two'),
    'Then:',
    block('sh', 'echo three'),
    '### After',
    block('sh', 'echo after'),
  )
  assert.equal(findCommands(markdown, 'Steps'), 'echo one\necho two\necho three')
})

test('documented: a comment in a block of any language is no heading', () => {
  const markdown = page(
    '## Before',
    block('yaml', '# Steps'),
    block('sh', 'echo before'),
    '## Steps',
    block('yaml', '# A pool.', 'kind: Eip'),
    block('', '# The output.'),
    block('sh', '# Apply it.', 'echo one'),
  )
  assert.equal(findCommands(markdown, 'Steps'), '# Apply it.\necho one')
})

test('documented: the mark "not run" leaves out only the next block', () => {
  const mark = '<!-- not run: it needs a registry -->'
  const markdown = page('## Steps', mark, block('sh', 'make push'), block('sh', 'echo one'))
  assert.equal(findCommands(markdown, 'Steps'), 'echo one')
})

test('documented: a missing section is an error', () => {
  assert.throws(
    () => commandsBelow('README.md', 'No such heading'),
    /README\.md: no commands below "No such heading"/,
  )
})
