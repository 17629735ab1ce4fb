/** Finds a field in the text of a YAML document. */
import { isMap, isNode, isScalar, isSeq } from 'yaml'

/** Returns the offset of `spec.addresses[0]` or `metadata.annotations["a.io/b"]`; for a missing field, that of its nearest parent. */
export function findOffset(root: unknown, path: string): number {
  const startOf = (node: unknown) => (isNode(node) ? node.range?.[0] : undefined)
  let [node, offset] = [root, startOf(root) ?? 0]
  for (const [word, quoted] of path.matchAll(/"([^"]*)"|[^.[\]]+/g)) {
    const pair = isMap(node)
      ? node.items.findLast(({ key }) => isScalar(key) && key.value === (quoted ?? word))
      : undefined
    node = isSeq(node) ? node.items[Number(word)] : pair?.value
    offset = startOf(pair?.key ?? node) ?? offset
  }
  return offset
}
