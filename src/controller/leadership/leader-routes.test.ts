import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseLeaderView } from '../../core/leader-election/leader-view.ts'
import { leaderRoutes } from './leader-routes.ts'

test('leader-routes: the plugin understands the view', async () => {
  const view = { isLeader: false, lastError: 'response timeout' }
  const route = leaderRoutes(() => view)['/debug/leader'] ?? assert.fail()
  assert.deepEqual(parseLeaderView((await route({ query: new URLSearchParams() })).body), view)
})
