/** API server for the plugin, on loopback: the lists of a fake, and port-forwards to speakers that all agree. No pages, no TLS. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'
import { collectionPath } from '../../../src/adapters/kubernetes/paths.ts'
import { parseL2Status } from '../../../src/core/cluster-objects/objects.ts'
import { parsePod, parseService } from '../../../src/core/config/kubernetes-objects.ts'
import type { Cluster, Resource } from '../../../src/ports/cluster.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { abridgeView } from '../../../src/speaker/diagnostics/brief-view.ts'
import { RESOURCES } from './api-server.ts'

/** RFC 6455, section 1.3. */
const WEBSOCKET_GUID = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'

export async function servePlugin(cluster: Cluster): Promise<Server> {
  const viewOf = await prepareViews(cluster)
  const server = createServer(({ url = '' }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://localhost')
    const [, namespace] = /\/namespaces\/([^/]+)\//.exec(pathname) ?? []
    const resource = RESOURCES.find((it) => collectionPath(it, namespace) === pathname)
    if (!resource) return void response.writeHead(404).end()
    const scope = { ...Object.fromEntries(searchParams), ...(namespace && { namespace }) }
    void cluster
      .list(resource, scope)
      .then((items) => response.end(JSON.stringify({ metadata: {}, items })))
  })
  server.on('upgrade', (request, socket) => forwardPort(request, socket, viewOf))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server
}

async function prepareViews(cluster: Cluster): Promise<(node: string, known: string[]) => object> {
  const list = async <T>(resource: Resource, parse: (object: unknown) => T | undefined) =>
    (await cluster.list(resource, {})).flatMap((it) => parse(it) ?? [])
  const statuses = await list(kinds.SERVICE_L2_STATUSES, parseL2Status)
  const nodeOf = new Map(statuses.map(({ service, node }) => [service, node]))
  const owners = (await list(kinds.SERVICES, parseService)).flatMap(({ key, ingress }) => {
    const owner = nodeOf.get(key)
    const report = { service: key, owner, state: 'none', why: 'home node', ownedMs: 1 } as const
    return owner === undefined ? [] : ingress.map((ip) => ({ ...report, ip }))
  })
  const members = (await list(kinds.PODS, parsePod)).map(({ node: name, address }) => {
    return { name, address, state: 'alive', kind: 'bellwether', stable: true, interfaceStates: {} }
  })
  const common = { owners, gossip: { members }, unannounced: {}, refusedPorts: {} }
  return (node, known) => abridgeView({ node, ...common }, known)
}

/** Answers the first WebSocket frame, which has the whole HTTP request. */
function forwardPort(
  { url = '', headers }: IncomingMessage,
  socket: Duplex,
  viewOf: (node: string, known: string[]) => object,
): void {
  const lines = [
    'HTTP/1.1 101 Switching Protocols',
    'Connection: Upgrade',
    'Upgrade: websocket',
    'Sec-WebSocket-Protocol: v4.channel.k8s.io',
    `Sec-WebSocket-Accept: ${hash('sha1', `${headers['sec-websocket-key']}${WEBSOCKET_GUID}`, 'base64')}`,
  ]
  socket.on('error', () => undefined).write(`${lines.join('\r\n')}\r\n\r\n`)
  socket.once('data', (frame: Buffer) => {
    const maskAt = frame.readUInt8(1) === 0xfe ? 4 : 2
    const bytes = frame.subarray(maskAt + 4).map((it, i) => it ^ frame.readUInt8(maskAt + (i % 4)))
    const known = [...bytes.toString().matchAll(/known=([\w-]+)/g)].map(([, it = '']) => it)
    const body = JSON.stringify(viewOf(/speaker-([^/]+)/.exec(url)?.[1] ?? '', known), undefined, 2)
    // The first three bytes are the channel and the port.
    const payload = `\0\0\0HTTP/1.1 200 OK\r\ncontent-length: ${body.length}\r\n\r\n${body}`
    const header = Buffer.from([0x82, 127, 0, 0, 0, 0, 0, 0, 0, 0])
    header.writeUInt32BE(payload.length, 6)
    socket.write(header)
    socket.write(payload)
    socket.once('data', () => socket.destroy())
  })
}
