/** Finds out whether root has opened a connection on 127.0.0.1. The container runtime does so for a port-forward. */
import { open } from 'node:fs/promises'
import type { Socket } from 'node:net'

const ESTABLISHED = '01'
/** The kernel can skip a line while other sockets close. */
const MAX_READS = 3

/** As /proc/net/tcp has it on a little-endian host. */
const onLoopback = (port = 0): string =>
  `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`

/** `socket`: the side of the server. */
export async function isRootClient({
  remoteAddress,
  remotePort,
  localPort,
}: Socket): Promise<boolean> {
  if (remoteAddress !== '127.0.0.1') return false
  // A socket that its program has closed is listed as one of root, but in another state.
  const wanted = ` ${onLoopback(remotePort)} ${onLoopback(localPort)} ${ESTABLISHED} `
  for (let i = 0; i < MAX_READS; i++) {
    const file = await open('/proc/net/tcp')
    try {
      for await (const line of file.readLines()) {
        if (line.includes(wanted)) return line.trim().split(/\s+/)[7] === '0'
      }
    } finally {
      await file.close()
    }
  }
  return false
}
