/** The health port. Any client gets the probes. Its other routes have no token, and are meant for a port-forward. */
import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { PROBE_PATHS } from './health-routes.ts'
import { serveHttp, textResponse } from './http-server.ts'
import type { HttpServerOptions } from './http-server.ts'
import { USE_LOCAL_HOST, isLocalHost } from './local-host.ts'
import { isRootClient } from './root-client.ts'

type HealthOptions = Pick<HttpServerOptions, 'port' | 'routes' | 'postRoutes'>

const LOOPBACK = ['127.0.0.1', '::ffff:127.0.0.1', '::1']

/** For a pod in the host network, which shares its loopback address with all users of the node. */
export const serveNodeHealth = (options: HealthOptions): Promise<Server> =>
  serveHttp({
    ...options,
    address: '127.0.0.1',
    authorize: allowOnly(
      isRootClient,
      'only a port-forward, or root on the node, may use this path',
    ),
  })

/** For a pod with its own network. Other pods reach the port, too, but a port-forward connects from inside. */
export const servePodHealth = (options: HealthOptions): Promise<Server> =>
  serveHttp({
    ...options,
    address: '',
    authorize: allowOnly(
      ({ remoteAddress = '' }) => LOOPBACK.includes(remoteAddress),
      'use kubectl port-forward',
    ),
  })

const allowOnly =
  (
    isAllowed: (socket: Socket) => boolean | Promise<boolean>,
    refusal: string,
  ): NonNullable<HttpServerOptions['authorize']> =>
  async ({ path }, { headers, socket }) => {
    if (PROBE_PATHS.includes(path)) return undefined
    if (!isLocalHost(headers.host)) return textResponse(421, USE_LOCAL_HOST)
    return (await isAllowed(socket)) ? undefined : textResponse(403, refusal)
  }
