import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AskedPeers, choosePeers } from './asked-peers.ts'

test('data-path/asked-peers: a node stays while its speaker restarts, but not after its death', () => {
  const peers = new AskedPeers()
  peers.set(['a', 'b', 'c'], 0)
  peers.set(['a'], 1000)
  peers.forget(new Set(['c']))
  peers.set(['a'], 50_000)
  assert.deepEqual(
    [choosePeers(peers.find(60_000)), choosePeers(peers.find(61_000))],
    [['a', 'b'], ['a']],
  )
})

test('data-path/asked-peers: none if the rules have no room for all', () => {
  const peers = new AskedPeers()
  peers.set(['a', 'b', 'c', 'd', 'e'], 0)
  assert.deepEqual(choosePeers(peers.find(0)), [])
})
