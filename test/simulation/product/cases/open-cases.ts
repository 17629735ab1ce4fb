/**
 * Known faults of the product. A run goes on after their violations, and a search counts them apart. open-cases.test.ts shows
 * each of them: with the mend, remove its row here, and move its case to the regressions.
 */
import type { ALL_INVARIANTS, Violation } from '../invariants/invariants.ts'

type Name = keyof typeof ALL_INVARIANTS

export const OPEN_CASES: Record<string, [invariants: Name | Name[], text: RegExp]> = {
  // That speaker must first rule out that it is isolated. Until it confirms the failure, new flows go to a dead former owner.
  'a rack with all members that one speaker monitors loses new UDP flows for up to 2 s': [
    'new UDP flows succeed soon after new connections',
    / for 1\.\d+ s; \[rack\] may cost 1 s$/,
  ],
  // The packets to the node of a bucket have no deadline, and only the connection filter can move the bucket.
  'a connection to a dead node of a bucket hangs as long as the connection filter of the owner': [
    'a connection that forwarding cannot deliver is reset after 10 s',
    /, while the connection filter of the owner hangs$/,
  ],
  // Each node keeps the packets for the one that it leaves out, and no other node knows that it has these connections.
  'among more than five nodes, connections that avoid a swallowing node break when their bucket moves':
    [
      [
        'a connection through the router is reset only as its events allow',
        'an open connection breaks or hangs only as its events allow',
      ],
      /, opened on an all-nodes address while a node swallows packets$/,
    ],
  // After 6 s it stops asking the other nodes, and the router sends it packets before it has met them again.
  'a node that returns after 6 s with BGP routes resets the connections that it forwarded': [
    'a connection through the router is reset only as its events allow',
    /, as it returns with routes$/,
  ],
  // A speaker that reaches no majority may be cut off itself, so it gives no connection up.
  'among two nodes, a waiting client gets no reset when the node of its pod dies': [
    'with `protect`, a waiting client gets a reset within 10 s after its dead pod is not ready',
    /hangs for ever, among two nodes$/,
  ],
  // The remaining cases are accepted (../rare-cases.md).
  'a holder moves, because the controller has seen its change late': [
    'a Service loses an address only for a change of its own, or of the pools',
    /, to a Service that has joined by its former key or port$/,
  ],
  'of two speakers that meet again, one at its rate limit answers no request for about 1 s': [
    'a node answers in time',
    /, at its rate limit as the other speaker returns$/,
  ],
  'the rate limit of a speaker that starts counts addresses that it hands over unannounced': [
    'no port sends more ARP and neighbor discovery than a switch allows',
    /, as it starts beside addresses without an owner$/,
  ],
  'a speaker that starts while a node swallows packets delays the resets': [
    'a connection that forwarding cannot deliver is reset after 10 s',
    /, for less than 20 s after the start of a speaker$/,
  ],
  'with `patient`, a node that returns just as its suspicions expire resets connections': [
    'an open connection breaks or hangs only as its events allow',
    /, with `patient`, as it returns after 6 s$/,
  ],
  'a rack that returns with its carrier can reset connections of all-nodes addresses': [
    'an open connection breaks or hangs only as its events allow',
    /, on an all-nodes address, by a node of a rack that returns$/,
  ],
  'a node that stalls while its speaker restarts counts as shut down': [
    'an open connection breaks or hangs only as its events allow',
    /, as its node stalls without a speaker$/,
  ],
}

export const findOpenCase = ({ invariant, text }: Violation): string | undefined =>
  Object.entries(OPEN_CASES).find(
    ([, [names, pattern]]) => [names].flat().some((it) => it === invariant) && pattern.test(text),
  )?.[0]
