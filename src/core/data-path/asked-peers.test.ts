import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AskedPeers, choosePeers } from './asked-peers.ts'

test('data-path/asked-peers: a node stays while its speaker restarts, but not after its death', () => {
  const peers = new AskedPeers()
  peers.setReady(['a', 'b', 'c'], 0)
  peers.setReady(['a'], 1000)
  peers.forget(new Set(['c']))
  peers.setReady(['a'], 50_000)
  assert.deepEqual(
    [choosePeers(peers.findReady(60_000)), choosePeers(peers.findReady(61_000))],
    [['a', 'b'], ['a']],
  )
})

test('data-path/asked-peers: none if the rules have no room for all', () => {
  const peers = new AskedPeers()
  peers.setReady(['a', 'b', 'c', 'd', 'e'], 0)
  assert.deepEqual(choosePeers(peers.findReady(0)), [])
})
