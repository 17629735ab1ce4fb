/** Finds out whether root has opened a connection on 127.0.0.1. The container runtime does so for a port-forward. */
import { existsSync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { Socket } from 'node:net'

const ESTABLISHED = '01'
/** The kernel can skip a line while other sockets close. */
const MAX_READS = 3

/** The kernel's lists of sockets, with 127.0.0.1 as each has it on a little-endian host. Java connects to `::ffff:127.0.0.1`. */
const LOOPBACK_BY_LIST = {
  '/proc/net/tcp': '0100007F',
  '/proc/net/tcp6': '0000000000000000FFFF00000100007F',
}

const formatPort = (port = 0): string => port.toString(16).toUpperCase().padStart(4, '0')

/** `socket`: the side of the server. */
export async function isRootClient({
  remoteAddress,
  remotePort,
  localPort,
}: Socket): Promise<boolean> {
  if (remoteAddress !== '127.0.0.1') return false
  for (let i = 0; i < MAX_READS; i++) {
    for (const [path, ip] of Object.entries(LOOPBACK_BY_LIST)) {
      // A socket that its program has closed is listed as one of root, but in another state.
      const wanted = ` ${ip}:${formatPort(remotePort)} ${ip}:${formatPort(localPort)} ${ESTABLISHED} `
      const line = await findLine(path, wanted)
      if (line !== undefined) return line.trim().split(/\s+/)[7] === '0'
    }
  }
  return false
}

async function findLine(path: string, wanted: string): Promise<string | undefined> {
  // A kernel without IPv6 has no tcp6.
  if (!existsSync(path)) return undefined
  await using file = await open(path)
  for await (const line of file.readLines()) if (line.includes(wanted)) return line
  return undefined
}
