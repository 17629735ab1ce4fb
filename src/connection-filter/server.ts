/**
 * HTTP server of the connection filter on a UNIX socket:
 *
 *   PUT /               all addresses to filter, one per line; returns the number of packets dropped since the start
 *   PUT /forwarding     a ForwardingTable, or null to remove its rules
 *   GET /forwarding     returns the routes in the kernel
 *   POST /network-test  returns those of these nodes to which the network carries packets of clients, one address per line
 *   PUT /own-addresses  OwnAddresses
 *   GET /kube-proxy     returns whether kube-proxy has rules in the kernel
 *   POST /connections   returns the number of open connections to these addresses, one per line
 */
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { forwardingTable } from '../core/data-path/forwarding-table.ts'
import { ownAddresses } from '../core/data-path/own-addresses.ts'
import { hasProxyRules } from '../core/diagnosis/kube-proxy.ts'
import { formatIp, parseIp } from '../core/net/ip.ts'
import type { Ip } from '../core/net/ip.ts'
import type { DataPath } from './data-path.ts'
import { countOpenConnections } from './open-connections.ts'
import { runTool } from './run-tool.ts'

/** More than 10,000 addresses. */
const MAX_REQUEST_BYTES = 1 << 22

export async function serveConnectionFilter(path: string, dataPath: DataPath): Promise<Server> {
  const { deadEndpoints, movedConnections } = dataPath
  const handle = async (request: IncomingMessage): Promise<unknown> => {
    switch (`${request.method} ${request.url}`) {
      case 'PUT /':
        return deadEndpoints.setAddresses(parseAddresses(await readBody(request)))
      case 'PUT /forwarding':
        return dataPath.forwarding.set(
          forwardingTable.nullable().parse(JSON.parse(await readBody(request))),
        )
      case 'GET /forwarding':
        return movedConnections.readRoutes()
      case 'POST /network-test':
        return movedConnections.testNodes(parseAddresses(await readBody(request)).map(formatIp))
      case 'PUT /own-addresses':
        return dataPath.ownAddresses.set(ownAddresses.parse(JSON.parse(await readBody(request))))
      case 'GET /kube-proxy':
        return hasProxyRules((await runTool('nft', ['list', 'chains'])).output)
      case 'POST /connections':
        return countOpenConnections(parseAddresses(await readBody(request)))
      default:
        throw new Error(`no such request: ${request.method} ${request.url}`)
    }
  }
  const respond = async (request: IncomingMessage, response: ServerResponse) => {
    try {
      response.end(`${JSON.stringify((await handle(request)) ?? null)}\n`)
    } catch (error) {
      response.statusCode = 500
      response.end(error instanceof Error ? error.message : String(error))
    }
  }
  // The socket of a killed predecessor.
  rmSync(path, { force: true })
  const server = createServer((request, response) => void respond(request, response))
  server.listen(path)
  await once(server, 'listening')
  return server
}

async function readBody(request: IncomingMessage): Promise<string> {
  let body = ''
  for await (const chunk of request.setEncoding('utf8')) {
    body += chunk as string
    if (body.length > MAX_REQUEST_BYTES) throw new Error('request too long')
  }
  return body
}

/** Throws if a line is not an address: it becomes part of an nftables script. */
function parseAddresses(body: string): Ip[] {
  const lines = body.split('\n').filter((line) => line !== '')
  return lines.map((line) => {
    const ip = parseIp(line)
    if (!ip) throw new Error(`expected an IP address, got "${line}"`)
    return ip
  })
}
