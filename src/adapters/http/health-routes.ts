/** Probes of the kubelet: `/healthz` (liveness) and `/readyz` (readiness). */
import { textResponse } from './http-server.ts'
import type { Routes } from './http-server.ts'

export const PROBE_PATHS = ['/healthz', '/readyz']

/** Returns one line for each problem. */
type Check = () => readonly string[]

export function healthRoutes(notReady: Check, notAlive: Check = () => []): Routes {
  return { '/healthz': () => respond(notAlive()), '/readyz': () => respond(notReady()) }
}

const respond = (problems: readonly string[]) =>
  problems.length > 0 ? textResponse(503, problems.join('\n')) : textResponse(200, 'ok')
