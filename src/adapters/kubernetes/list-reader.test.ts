import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { readList } from './list-reader.ts'

const TEXTS = ['', '}', '{"a":[{', '\\', '\\"},{', '"items":[', 'ä€😀', '\n\u2028', ':', ',']
const metadata = { resourceVersion: '7', continue: '"},{' }
const items = TEXTS.map((text) => ({
  metadata: { name: 'a', annotations: { [text]: text } },
  items: [{}, [{ text }], null],
}))

async function read(bytes: Buffer, chunkBytes: number) {
  const chunks = []
  for (let at = 0; at < bytes.length; at += chunkBytes)
    chunks.push(bytes.subarray(at, at + chunkBytes))
  const items: unknown[] = []
  const metadata = await readList(Readable.from(chunks), (item) => void items.push(item))
  return { metadata, items }
}

test('kube/list-reader: reads the same as JSON.parse, wherever the chunks end', async () => {
  // Lists of custom resources have their keys in alphabetical order.
  const lists = [
    { kind: 'ServiceList', metadata, items },
    { apiVersion: 'v1', items, kind: 'List', metadata },
    { metadata, items: [] },
  ]
  for (const list of lists) {
    for (const text of [JSON.stringify(list), JSON.stringify(list, undefined, 2)]) {
      for (const chunkBytes of [1, 2, 3, 7, 64, Infinity]) {
        const expected = { metadata, items: list.items }
        assert.deepEqual(await read(Buffer.from(`${text}\n`), chunkBytes), expected)
      }
    }
  }
})

test('kube/list-reader: rejects a list that is cut off anywhere', async () => {
  const bytes = Buffer.from(JSON.stringify({ metadata, items: items.slice(0, 4) }))
  for (let length = 0; length < bytes.length; length++) {
    await assert.rejects(read(bytes.subarray(0, length), 16), SyntaxError, `${length} bytes`)
  }
})
