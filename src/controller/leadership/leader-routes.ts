/** `/debug/leader` on the health port, which the plugin reads by a port-forward. */
import type { Routes } from '../../adapters/http/http-server.ts'
import type { LeaderView } from '../../core/leader-election/leader-view.ts'

export const leaderRoutes = (readView: () => LeaderView): Routes => ({
  '/debug/leader': () => ({
    status: 200,
    contentType: 'application/json',
    body: JSON.stringify(readView()),
  }),
})
