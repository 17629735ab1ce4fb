/**
 * test/cluster/e2e/tutorial.test.ts runs the commands in the documentation. All others have a reason why it does not.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { blocks, findBlocks, isReadOnly, needsNoShell, readPage } from './pages.ts'

const TUTORIAL = 'docs/tutorial.md'
const TRANSLATED = 'docs/zh-CN/tutorial.md'

test('docs/commands: a test runs each command, or a comment says why not', () => {
  const all = blocks()
  assert.ok(all.length > 20)
  const unmarked = all
    .filter(({ notRun }) => notRun === undefined)
    .flatMap(({ page, line, commands }) =>
      commands
        .filter((it) => !needsNoShell(it) || !(isTutorial(page) || isReadOnly(it)))
        .map((it) => `${page}:${line}: ${it}`),
    )
  assert.deepEqual(
    unmarked,
    [],
    'add <!-- not run: REASON --> above the block, or for the README a reason to pages.ts',
  )
})

const isTutorial = (page: string) => [TUTORIAL, TRANSLATED, 'README.md'].includes(page)

test('docs/commands: README creates a Service and connects to it, by commands of the tutorial', () => {
  const [readme = [], tutorial = []] = ['README.md', TUTORIAL].map((page) =>
    findBlocks(page, readPage(page)).flatMap((it) => (it.notRun === undefined ? it.commands : [])),
  )
  assert.ok(readme.at(-1)?.startsWith('curl '))
  assert.deepEqual(
    readme,
    [...new Set(tutorial)].filter((it) => readme.includes(it)),
  )
})

test('docs/commands: README has no comments, since many read it as raw text', () => {
  assert.doesNotMatch(readPage('README.md'), /<!--/)
})

for (const [page, translated] of [
  [TUTORIAL, TRANSLATED],
  ['docs/openelb.md', 'docs/zh-CN/openelb.md'],
  ['docs/migration.md', 'docs/zh-CN/migration.md'],
  ['docs/reference/node-by-node.md', 'docs/zh-CN/node-by-node.md'],
] as const) {
  test(`docs/commands: ${translated} has the same commands as the original`, () => {
    const [one, other] = [page, translated].map((path) =>
      findBlocks(path, readPage(path)).map((it) => it.commands),
    )
    assert.ok((one?.length ?? 0) > 3)
    assert.deepEqual(other, one)
  })
}

test('docs/commands: finds blocks, their reasons, and commands that need a shell', () => {
  const fence = '```'
  const text = `a\n\n<!-- not run: too long -->\n\n${fence}sh\nmake it # so\n${fence}\n\n${fence}sh\nkubectl get pods\n\n${fence}\n`
  assert.deepEqual(findBlocks('x.md', text), [
    { page: 'x.md', line: 6, commands: ['make it'], notRun: 'too long' },
    { page: 'x.md', line: 10, commands: ['kubectl get pods'], notRun: undefined },
  ])
  assert.ok(needsNoShell('kubectl get pods') && isReadOnly('kubectl -n a get pods'))
  assert.ok(!needsNoShell('kubectl get pods | sort') && !needsNoShell('make it'))
  assert.ok(!isReadOnly('kubectl delete pod a'))
})
