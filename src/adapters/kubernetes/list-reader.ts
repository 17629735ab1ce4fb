/**
 * Parses the response to a list while it arrives, one object at a time. As one text, a large list would take several times
 * its size in memory, and one long turn. Pages are no alternative: the API server may read them from etcd.
 */
import type { KubeObject } from '../../ports/cluster.ts'

export interface ListMetadata {
  readonly resourceVersion: string
  readonly continue?: string
}

export type OnItem = (item: KubeObject) => void | Promise<void>

/** Up to the next brace, or to a string that has an escape or continues in the next chunk. */
const OUTSIDE_STRING = /[^"{}]*(?:"[^"\\]*"[^"{}]*)*/y
/** Up to the closing quote, or to an escape that continues in the next chunk. */
const INSIDE_STRING = /[^"\\]*(?:\\.[^"\\]*)*/sy

/** Finds the objects directly within a JSON object, by their braces. `JSON.parse` does all else. */
class ItemSplitter {
  /** The list with an empty array of items. */
  envelope = ''
  /** Since the last start or end of an inner object. */
  #part = ''
  #depth = 0
  #isInString = false
  #isItem = false
  /** A backslash at the end of the last chunk. */
  #escape = '';

  /** Yields the text of each item that ends in this chunk. */
  *split(chunk: string): Generator<string, void> {
    const text = this.#escape + chunk
    let [start, at] = [0, 0]
    for (; ; at++) {
      const skipped = this.#isInString ? INSIDE_STRING : OUTSIDE_STRING
      skipped.lastIndex = at
      skipped.test(text)
      at = skipped.lastIndex
      const next = text[at]
      if (next === '"') this.#isInString = !this.#isInString
      else if (next === '{') {
        if (++this.#depth !== 2) continue
        const before = this.#takePart(text.slice(start, (start = at))).trim()
        this.#isItem = !before.endsWith(':')
        if (before !== ',') this.envelope += before
      } else if (next === '}') {
        if (--this.#depth > 1) continue
        const part = this.#takePart(text.slice(start, (start = at + 1)))
        if (this.#depth === 1 && this.#isItem) yield part
        else this.envelope += part
      } else break
    }
    this.#part += text.slice(start, at)
    this.#escape = text.slice(at)
  }

  #takePart(end: string): string {
    const part = this.#part + end
    this.#part = ''
    return part
  }
}

/** Waits for `onItem` before it reads on. Rejects if the list is incomplete, also after some items. */
export async function readList(
  body: AsyncIterable<Uint8Array>,
  onItem: OnItem,
): Promise<ListMetadata> {
  const decoder = new TextDecoder()
  const splitter = new ItemSplitter()
  for await (const chunk of body) {
    // `JSON.parse` copies its strings, so no item keeps the text of a chunk alive.
    for (const text of splitter.split(decoder.decode(chunk, { stream: true }))) {
      await onItem(JSON.parse(text) as KubeObject)
    }
  }
  return (JSON.parse(splitter.envelope) as { readonly metadata: ListMetadata }).metadata
}
