/** Decides whether a session carries the route to an address. Only then do Warnings, metrics and commands call it announced. */
import type { Family } from '../net/ip.ts'

/** A session as its speaker reports it. */
export interface KnownSession {
  readonly established: boolean
  readonly error?: string | undefined
}

/** Returns the session of a node with a BGPPeer; undefined if its state is not known. MetalLB's speakers report none. */
export type SessionOf = (node: string, peer: string) => KnownSession | undefined

/** Begins each problem of a session that concerns a whole family. Programs of other releases write and read these words, too. */
export const lacksFamily = (family: Family): string => `IPv${family} routes are not advertised`

export const carries = (session: KnownSession | undefined, family: Family): boolean =>
  session === undefined || (session.established && !session.error?.includes(lacksFamily(family)))
