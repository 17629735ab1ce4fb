/** What the connection filter reports about the forwarding rules in its kernel, and what the speaker passes on to other nodes. */
import * as z from 'zod'

/** Answer to a ForwardingTable. */
export const acceptedTable = z.object({
  /** The kernel confirms each forwarded connection that it knows (rules/confirmation.ts). */
  confirms: z.boolean(),
})
export type AcceptedTable = Readonly<z.infer<typeof acceptedTable>>

/** Packets since the rules were created. */
export const forwardingCounters = z.object({
  /** A rate limit has kept them from a search. */
  limited: z.number(),
  /** They came after the deadline of their connection, which was therefore reset. */
  overdue: z.number(),
  /** Other nodes have passed them to this one, which has dropped the packets before them. */
  undelivered: z.number(),
})
export type ForwardingCounters = Readonly<z.infer<typeof forwardingCounters>>
