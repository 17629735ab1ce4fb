import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BucketElements, ingressContents } from './bucket-elements.ts'
import type { AllNodesAddress } from '../forwarding-table.ts'

const address = (ip: string, ...current: number[]): AllNodesAddress => ({
  ip,
  byClient: false,
  nodes: ['10.0.0.1', '10.0.0.2'],
  current,
  previous: [],
  udp: [],
})

test('data-path/bucket-elements: writes only changed elements, and builds none of an unchanged address', () => {
  const built: string[] = []
  const elements = new BucketElements((addresses) => {
    built.push(...addresses.map(({ ip }) => ip))
    return ingressContents(addresses)
  })
  elements.setApplied([address('same', 1), address('changed', 1, 1), address('gone', 2)])
  const script = elements.buildCommands([
    address('new', 1),
    address('changed', 1, 2),
    address('same', 1),
  ])
  const commands = [...script.matchAll(/^(\w+) .*\{ (.* \. .*) \}$/gm)].map((it) => it.slice(1))
  assert.deepEqual(commands, [
    ['delete', 'changed . 16, gone . 0'],
    ['add', 'new . 0 : 10.0.0.1, changed . 16 : 10.0.0.2'],
  ])
  assert.doesNotMatch(script, /flush/)
  assert.ok(!built.includes('same'))
})
