/**
 * TCP proxy that makes the API server reachable from outside the lab, on a port of 127.0.0.1. There are no
 * routes into a lab, so several labs can use the same addresses.
 *
 * A socket stays in the network namespace in which it was created. The parent process opens the port outside
 * and passes it to a child process inside the host `cp`, which runs this file as main program.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Server } from 'node:net'
import { fileURLToPath } from 'node:url'
import { API_PORT } from './control-plane.ts'
import type { Daemons } from './daemons.ts'
import { CONTROL_PLANE, inHost } from '../network/topology.ts'

/** Starts the forwarder; returns the port. */
export async function startForwarder(prefix: string, daemons: Daemons): Promise<number> {
  const server = createServer()
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const command = [process.execPath, fileURLToPath(import.meta.url)]
  const [file = '', ...args] = inHost(prefix, CONTROL_PLANE.name, command)
  const child = spawn(file, args, { detached: true, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
  daemons.record('forwarder', child.pid)
  child.send('serve', server)
  // The child confirms that it has the port. Only then may the parent close its copy.
  await once(child, 'message')
  child.disconnect()
  child.unref()
  server.close()
  return port
}

function serve(server: Server): void {
  server.on('connection', (outside) => {
    // With Nagle's algorithm, many requests wait 40 ms for a delayed ACK.
    outside.setNoDelay()
    const inside = connect({ port: API_PORT, host: '127.0.0.1', noDelay: true })
    outside.on('error', () => inside.destroy()).on('close', () => inside.destroy())
    inside.on('error', () => outside.destroy()).on('close', () => outside.destroy())
    outside.pipe(inside).pipe(outside)
  })
  process.send?.('serving')
}

if (import.meta.main) process.once('message', (_, server) => serve(server as Server))
