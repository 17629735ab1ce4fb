/** Result of following one connection: the steps that were seen, and where it stops. */
import type { Remedy } from '../../../core/reasons/advice.ts'
import type { NamedFinding } from '../../../report/findings.ts'
import type { Outcome, TraceTarget } from './observations.ts'

/** Where a connection stops. Scripts read the keys (docs/plugin.md). */
export const PLACES = {
  client: 'on this machine',
  announcement: 'before the nodes, because the address is not announced to this client',
  network: 'before the nodes: in a switch, a router or the client',
  node: 'in a node',
  podNetwork: 'on the way between two nodes, or between a node and its pod',
  pod: 'at the pod',
  returnPath: 'on the way back to the client',
  unknown: 'at a place that the trace does not show',
} as const
export type Place = keyof typeof PLACES

export interface Stop {
  readonly place: Place
  /** With the place `node`. */
  readonly node?: string
  /** The observation. */
  readonly text: string
  /** Its possible causes. */
  readonly details?: readonly string[]
  readonly remedy: Remedy
  /** The remedy is only general advice. That of any error of `explain` comes first, or else that of a warning of these checks. */
  readonly suspects?: readonly string[]
}

export interface Verdict extends Partial<Pick<Stop, 'place' | 'node' | 'suspects'>> {
  readonly steps: readonly NamedFinding[]
}

export const passed = (name: string, text: string): NamedFinding => ({ name, status: 'ok', text })
export const undecided = (name: string, text: string): NamedFinding => ({
  name,
  status: 'unknown',
  text,
})

export const stopped = (
  steps: readonly NamedFinding[],
  name: string,
  { place, node, suspects, ...finding }: Stop,
): Verdict => ({
  steps: [...steps, { name, status: 'error', ...finding }],
  place,
  ...(suspects && { suspects }),
  ...(node !== undefined && { node }),
})

/** Returns the names of the steps. */
export const namesOf = ({ ip, protocol }: TraceTarget) => ({
  neighbor: ip.includes(':') ? 'NDP' : 'ARP',
  request: protocol === 'TCP' ? 'SYN' : 'datagram',
  reply: protocol === 'TCP' ? 'SYN-ACK' : 'reply',
})

export const withPort = (ip: string, port: number): string =>
  ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`

/** Each follows "this machine". */
export const OUTCOMES: Readonly<Record<Outcome, string>> = {
  answered: 'got an answer',
  reset: 'connected, and then got a reset',
  refused: 'was refused',
  unreachable: 'got the error "unreachable"',
  timeout: 'got no answer',
  notSent: 'could not send',
}
