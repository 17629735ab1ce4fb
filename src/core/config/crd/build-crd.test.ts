/** Properties of the generated CustomResourceDefinitions. test/cluster/contract/crds.test.ts applies them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildCrd } from './build-crd.ts'
import { CUSTOM_RESOURCES } from './custom-resources.ts'

type Json = Readonly<Record<string, unknown>>

/** Lists `path=type` of all lists that are not atomic. */
function findMergedLists(value: unknown, path: string): string[] {
  if (typeof value !== 'object' || value === null) return []
  const schema = value as Json
  const type = schema['x-kubernetes-list-type']
  const own = typeof type === 'string' && type !== 'atomic' ? [`${path}=${type}`] : []
  return [
    ...own,
    ...Object.entries((schema['properties'] ?? {}) as Json).flatMap(([name, part]) =>
      findMergedLists(part, `${path}.${name}`),
    ),
    ...findMergedLists(schema['items'], `${path}[]`),
  ]
}

test('crds: server-side apply replaces every list of a spec, and merges only conditions', () => {
  for (const resource of CUSTOM_RESOURCES) {
    const { versions } = buildCrd(resource)['spec'] as {
      versions: readonly { schema: { openAPIV3Schema: Json } }[]
    }
    for (const { schema } of versions) {
      const merged = findMergedLists(schema.openAPIV3Schema, resource.kind)
      const conditions = `${resource.kind}.status.conditions=map`
      assert.deepEqual(
        merged.filter((text) => text !== conditions),
        [],
      )
    }
  }
})
