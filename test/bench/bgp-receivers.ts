/**
 * Simulated BGP peers that read routes: one on port 179 of each address. When all of them have `count` routes of
 * one speaker, prints the time since its first UPDATE as `{"from": "172.18.0.3", "ms": 12.3}`.
 *
 *   node bgp-receivers.ts COUNT ADDRESS…
 */
import { createServer } from 'node:net'
import type { Socket } from 'node:net'
import { BgpPeer } from '../fakes/bgp-peer.ts'

const [count = '', ...addresses] = process.argv.slice(2)

interface Progress {
  firstUpdateAt: number | undefined
  complete: number
}
/** By address of the speaker. */
const speakers = new Map<string, Progress>()

function serve(socket: Socket): void {
  const from = socket.remoteAddress ?? ''
  const progress = speakers.get(from) ?? { firstUpdateAt: undefined, complete: 0 }
  speakers.set(from, progress)
  const peer = new BgpPeer({ asn: 65000 })
  let isComplete = false
  socket.on('error', () => socket.destroy())
  socket.on('data', (bytes: Buffer) => {
    const receivedAt = performance.now()
    socket.write(peer.receive(bytes))
    if (peer.routes.size > 0) progress.firstUpdateAt ??= receivedAt
    if (isComplete || peer.routes.size < Number(count)) return
    isComplete = true
    progress.complete++
    if (progress.complete < addresses.length) return
    console.log(JSON.stringify({ from, ms: performance.now() - (progress.firstUpdateAt ?? 0) }))
  })
}

for (const address of addresses) createServer(serve).listen(179, address)
