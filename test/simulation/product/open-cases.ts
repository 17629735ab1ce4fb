/**
 * Known faults of the product. A run goes on after their violations, and a search counts them apart. open-cases.test.ts shows
 * each of them: with the mend, remove its row here, and move its case to the regressions.
 */
import type { ALL_INVARIANTS, Violation } from './invariants.ts'

type Name = keyof typeof ALL_INVARIANTS

export const OPEN_CASES: Record<string, [invariants: Name | Name[], text: RegExp]> = {
  'with memberlist, a node that returns with outdated Services sends too many frames': [
    'no port sends more ARP and neighbor discovery than a switch allows',
    /with memberlist and outdated Services$/,
  ],
  'an address whose pool is deleted in a rollout stays with the terminating pod': [
    'an address leaves terminating pods before they end',
    /without a pool$/,
  ],
  // That speaker must first rule out that it is isolated. Until it confirms the failure, new flows go to a dead former owner.
  'a rack with all members that one speaker monitors loses new UDP flows for up to 2 s': [
    'new UDP flows succeed soon after new connections',
    / for 1\.\d+ s; \[rack\] may cost 1 s$/,
  ],
  // The packets to the node of a bucket have no deadline, so no connection becomes overdue.
  'a node that swallows packets keeps its share of an all-nodes address until its next network test':
    [
      [
        'a connection that forwarding cannot deliver is reset after 10 s',
        'a node that swallows packets has no share of an all-nodes address',
      ],
      /, before its next network test$/,
    ],
  // Each node learns only from its own connections, and from its test every three minutes.
  'a node without overdue connections goes on asking one that swallows questions': [
    'within a minute, the other nodes leave out a node that swallows questions',
    /, which has not waited for a minute itself$/,
  ],
  // Each node keeps the packets for the one that it leaves out, and no other node knows that it has these connections.
  'among more than five nodes, routed connections that avoid a swallowing node break when their bucket moves':
    [
      'a connection through the router is reset only as its events allow',
      /, opened on an all-nodes address while a node swallows packets$/,
    ],
  // Without an owner, the buckets follow no drain and no pod. So a node that boots gets packets before it has its rules.
  'an all-nodes address that changes from layer 2 to BGP keeps its buckets for ten minutes': [
    'a connection through the router is reset only as its events allow',
    /, as that node returns to its buckets of layer 2$/,
  ],
  // Its nodes begin their hold-down one by one, and some never. Until then, one can take an address with its old buckets.
  // A node that has missed the moves of the buckets derives them from the members in hold-down, and so finds wrong ones.
  'a rack that returns only partly in hold-down resets connections of all-nodes addresses': [
    'an open connection breaks or hangs only as its events allow',
    /, whose rack has returned without a hold-down$/,
  ],
  // The node stays a member. As with one that swallows packets, only the next network test finds the fault.
  'a node that the owner cannot reach keeps its share of an all-nodes address while others reach it':
    [
      'a connection that forwarding cannot deliver is reset after 10 s',
      /, which only other nodes reach$/,
    ],
  // The kernel keeps the deadline, and no confirmation ends it while another node has the address.
  'a deadline from a partition resets its connection when the address returns': [
    'an open connection breaks or hangs only as its events allow',
    /, by a deadline from a partition$/,
  ],
  // The remaining cases are accepted (rare-cases.md).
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
  'a speaker that starts while a node swallows packets begins the deadlines again': [
    'a connection that forwarding cannot deliver is reset after 10 s',
    /, for less than 10 s after the start of its speaker$/,
  ],
  'with `patient`, a node that returns just as its suspicions expire resets connections': [
    'an open connection breaks or hangs only as its events allow',
    /, with `patient`, as it returns after 6 s$/,
  ],
  'a node that stalls while its speaker restarts counts as shut down': [
    'an open connection breaks or hangs only as its events allow',
    /, as its node stalls without a speaker$/,
  ],
  'a speaker that restarts announces a new address by BGP just before it has its rules': [
    'a connection through the router is reset only as its events allow',
    /, as its speaker starts with rules that lack the address$/,
  ],
}

export const findOpenCase = ({ invariant, text }: Violation): string | undefined =>
  Object.entries(OPEN_CASES).find(
    ([, [names, pattern]]) => [names].flat().some((it) => it === invariant) && pattern.test(text),
  )?.[0]
