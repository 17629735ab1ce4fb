/** Runs in the host `client`: TCP connections that stay open, and UDP flows that keep their port. */
import type { Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { describeError, openUdp, parseReply } from './probes.ts'
import type { Reply, Target } from './probes.ts'

const CONNECTIONS_PER_TARGET = 6
const PACKET_INTERVAL_MS = 500
const CONNECT_MS = 20_000

export interface Flow extends Target {
  readonly clientPort: number
  /** Of the last reply, or of the start. */
  answeredAt: number
  reply?: Reply
  end?: { readonly at: number; readonly error: string }
}

const keyOf = ({ ip, port }: Target): string => `${ip} ${port}`

export class Flows {
  readonly #tcp = new Map<Socket, Flow>()
  readonly #udp = new Map<UdpSocket, Flow>()

  constructor() {
    setInterval(() => {
      for (const [socket, { end }] of this.#tcp) if (!end) socket.write('?')
      for (const [socket, { ip, port }] of this.#udp) socket.send('?', port, ip)
    }, PACKET_INTERVAL_MS)
  }

  read(): { readonly tcp: readonly Flow[]; readonly udp: readonly Flow[] } {
    return { tcp: [...this.#tcp.values()], udp: [...this.#udp.values()] }
  }

  /** Replaces all connections. A UDP flow goes on as long as its target is among these. */
  async open(targets: readonly Target[]): Promise<void> {
    for (const socket of this.#tcp.keys()) socket.resetAndDestroy()
    this.#tcp.clear()
    const missing = new Map(targets.map((it) => [keyOf(it), it]))
    for (const [socket, flow] of this.#udp) {
      if (!missing.delete(keyOf(flow))) this.#udp.delete(socket.close())
    }
    await Promise.all([...missing.values()].map((it) => this.#openFlow(it)))
    for (let i = 0; i < CONNECTIONS_PER_TARGET; i++) {
      await Promise.all(targets.map((it) => this.#connect(it)))
    }
  }

  async #openFlow(target: Target): Promise<void> {
    const socket = openUdp(target.ip)
    await once(socket.bind(), 'listening')
    const flow = startFlow(target, socket.address().port)
    this.#udp.set(socket.on('message', recordReply(flow)), flow)
  }

  async #connect(target: Target): Promise<void> {
    const socket = connect(target.port, target.ip)
    const signal = AbortSignal.timeout(CONNECT_MS)
    const error = await once(socket, 'connect', { signal }).then(() => undefined, describeError)
    const flow = startFlow(target, socket.localPort ?? 0)
    const end = (error: string) => {
      flow.end ??= { at: Date.now(), error }
      socket.destroy()
    }
    socket.on('data', recordReply(flow))
    socket.on('error', (it) => end(describeError(it))).on('end', () => end('closed'))
    this.#tcp.set(socket, flow)
    if (error !== undefined) end(`${error} while it connected`)
  }
}

const startFlow = (target: Target, clientPort: number): Flow => ({
  ...target,
  clientPort,
  answeredAt: Date.now(),
})

const recordReply = (flow: Flow) => (data: Buffer) => {
  flow.answeredAt = Date.now()
  flow.reply = parseReply(data)
}
