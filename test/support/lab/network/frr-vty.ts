/** Sends a command to a daemon of FRR as vtysh does, whose start takes 0.15 s of processor time. */
import { connect } from 'node:net'
import { reading } from '../timing/readings.ts'

/** Returns the output. `path`: the socket of the daemon. */
export async function runVtyCommand(path: string, command: string): Promise<string> {
  const socket = connect(path).setEncoding('utf8')
  socket.write(`${command}\0`)
  let reply = ''
  for await (const text of socket as AsyncIterable<string>) {
    reply += text
    // Three zero bytes and the status end a reply (lib/vty.c). Status 1 is a warning, such as for an unknown prefix.
    if (reply.slice(-4, -1) !== '\0\0\0') continue
    if (reply.charCodeAt(reply.length - 1) <= 1) return reading(command, reply.slice(0, -4))
    break
  }
  throw new Error(`${command} failed: ${reply}`)
}
