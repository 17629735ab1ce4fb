/** Counts the open TCP connections to addresses that the kernel of this node forwards. Runs `conntrack`. */
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { formatIp } from '../core/net/ip.ts'
import type { Ip } from '../core/net/ip.ts'
import { startTool } from './run-tool.ts'

const LIST = ['-L', '-p', 'tcp']
/** The kernel lists a connection in a flowtable without its TCP state, so `--state ESTABLISHED` would miss it. */
const OPEN = / ESTABLISHED | \[(?:HW_)?OFFLOAD\]/

/**
 * Lists all connections, which takes 10 µs for each: `conntrack` has no filter for several addresses. Rejects if it
 * fails.
 */
export async function countOpenConnections(addresses: readonly Ip[]): Promise<number> {
  const texts = new Set(addresses.map(formatIp))
  const child = await startTool('conntrack', LIST)
  child.stderr.resume()
  const ended = once(child, 'close')
  let count = 0
  // The first destination is that of the client's packets.
  const readLine = (line: string) => {
    if (OPEN.test(line) && texts.has(/ dst=(\S+)/.exec(line)?.[1] ?? '')) count++
  }
  createInterface(child.stdout).on('line', readLine)
  const [code, signal] = (await ended) as [number | null, string | null]
  if (code !== 0) throw new Error(`conntrack -L ended with ${code ?? signal}`)
  return count
}
