/**
 * HTTP routes that start and stop a trace (core/trace/messages.ts). Only for root on the node: a trace has the addresses of clients.
 * Only for POST: the kubelet is root there, and sends a GET to any address that the probe of a pod names.
 */
import { randomUUID } from 'node:crypto'
import * as z from 'zod'
import { textResponse } from '../../adapters/http/http-server.ts'
import type { HttpResponse, RouteRequest, Routes } from '../../adapters/http/http-server.ts'
import { withTimeout } from '../../adapters/process/delay.ts'
import type { Service } from '../../core/config/model.ts'
import { formatIp } from '../../core/net/ip.ts'
import { TRACE_PATHS, traceRequest } from '../../core/trace/messages.ts'
import type { NodeTrace } from '../../core/trace/messages.ts'
import { findPods, selectSlices } from '../../core/trace/pods.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Cluster } from '../../ports/cluster.ts'
import type { Log } from '../../ports/log.ts'
import { ENDPOINT_SLICES } from '../../ports/resources.ts'
import { Capture } from './capture.ts'
import { readNodeFacts } from './node-facts.ts'

/** Two users, each with both families. A further trace ends the oldest one, whose plugin was probably interrupted. */
const MAX_TRACES = 4
/** The fault that is traced can also keep this node from the API server. */
const LIST_TIMEOUT_MS = 2000

/** State of the speaker that a trace reads. It changes none. */
export interface TraceSources {
  findService(key: string): Pick<Service, 'namespace' | 'name' | 'ips' | 'ports'> | undefined
  announces(ip: string): NodeTrace['announces']
  usesKubeProxy(): boolean
}

interface TraceDeps {
  readonly cluster: Pick<Cluster, 'list'>
  readonly clock: Clock
  readonly log: Log
}

interface RunningTrace {
  discard(): void
  finish(): NodeTrace
}

export function traceRoutes({ cluster, clock, log }: TraceDeps, sources: TraceSources): Routes {
  /** By ID, oldest first. */
  const running = new Map<string, RunningTrace>()

  async function start({ query }: RouteRequest): Promise<HttpResponse> {
    const { data: request, error } = traceRequest.safeParse(Object.fromEntries(query))
    if (error) return textResponse(400, z.prettifyError(error))
    const { service: key, ip, port, protocol, seconds } = request
    const service = sources.findService(key)
    const family = service?.ips.find((it) => formatIp(it) === ip)?.family
    const servicePort = service?.ports.find((it) => it.port === port && it.protocol === protocol)
    if (!service || !family || !servicePort) {
      return textResponse(
        400,
        `the speaker knows no Service ${key} with ${ip} and port ${port}/${protocol}`,
      )
    }
    const listing = cluster.list(ENDPOINT_SLICES, selectSlices(service)).catch(() => undefined)
    const slices = await withTimeout(clock, LIST_TIMEOUT_MS, listing)
    const scope = { ...request, family, pods: findPods(slices ?? [], family, servicePort.name) }

    if (running.size >= MAX_TRACES) running.values().next().value?.discard()
    const id = randomUUID()
    const announced = sources.announces(ip)
    const capture = new Capture(clock, scope)
    const end = () => {
      running.delete(id)
      expiry.cancel()
      return capture.stop()
    }
    const expiry = clock.after(seconds * 1000, end)
    const finish = (): NodeTrace => {
      const { packets, incomplete } = end()
      return {
        ...readNodeFacts(scope, packets),
        incomplete,
        watchedPods: slices !== undefined,
        announces: [...new Set([...announced, ...sources.announces(ip)])],
        usesKubeProxy: sources.usesKubeProxy(),
      }
    }
    running.set(id, { discard: end, finish })
    log.info('trace-started', { service: key, ip, port, protocol })
    return toJson({ id })
  }

  function stop({ query }: RouteRequest): HttpResponse {
    const trace = running.get(query.get('id') ?? '')
    return trace
      ? toJson(trace.finish())
      : textResponse(410, 'the trace has expired, or newer ones have replaced it: try again')
  }

  return { [TRACE_PATHS.start]: start, [TRACE_PATHS.stop]: stop }
}

const toJson = (value: object): HttpResponse => ({
  status: 200,
  contentType: 'application/json',
  body: JSON.stringify(value),
})
