import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { checkList, paragraph, renderText, wrap } from './text.ts'

test('report/text: wrap loses no text, and only single words are longer than a line', async () => {
  const texts = fc.string({ unit: fc.constantFrom('a', ' '), maxLength: 60 })
  await fc.assert(
    fc.property(texts, fc.integer({ min: 0, max: 30 }), (text, width) => {
      const lines = wrap(text, width)
      assert.equal(lines.join(' '), text)
      for (const line of lines) {
        assert.ok(line.length <= width || !line.trimStart().includes(' ') || width === 0, line)
      }
    }),
  )
})

test('report/text: wrapped lines keep their column and style', () => {
  const text = [
    checkList([
      {
        status: 'error',
        name: 'address',
        text: 'it has none at all yet',
        details: ['fix: give it one of yours'],
      },
    ]),
    paragraph({ style: 'error', text: 'Fix: ' }, 'add addresses to the pool of that name'),
  ]
  const applyStyle = (style: string, it: string) => (style === 'error' ? `<${it}>` : it)
  assert.equal(
    renderText(text, applyStyle, 38),
    [
      '<ERROR>  address  it has none at all yet',
      '                fix: give it one of',
      '                yours',
      '',
      '<Fix: >add addresses to the pool of that',
      'name',
      '',
    ].join('\n'),
  )
  assert.equal(renderText(text).split('\n').length, 5)
})

test('report/text: a long subject leaves a readable text column', () => {
  const line = {
    status: 'ok',
    name: 'a'.repeat(40),
    text: 'one two three four five six',
  } as const
  const lines = renderText([checkList([line])], undefined, 40)
    .trimEnd()
    .split('\n')
  assert.deepEqual(
    lines.slice(1).map((it) => it.trim()),
    ['five six'],
  )
})
