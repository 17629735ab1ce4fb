/**
 * Rules of the node that knows a forwarded TCP connection. It sends a packet back to the node that has passed it on, which returns
 * it at once. That confirmation ends the deadline there (deadline.ts), and shows a search where the connection is.
 *
 *   client ──▶ other node ──▶ this node
 *              other node ◀── this node           the confirmation
 *              other node ──▶ this node ──▶ pod
 *
 * A connection gets one confirmation in PAUSE_MS. It gets none while the last confirmed packet and all later ones are dropped on
 * their way to the pod, such as by `rp_filter` or a firewall.
 */
import { CONFIRMED_S } from './deadline.ts'
import { connectionKey, connectionSet, expireFrom } from './tables.ts'
import type { Chain, Elements, Family } from './tables.ts'
import { CONFIRM, QUESTIONS } from './ttls.ts'
import { NODE_MACS } from './unknown-chain.ts'

/** It ends well before the other node expects the next confirmation. */
const PAUSE_MS = (CONFIRMED_S * 1000) / 2
/** TCP repeats a packet after at most 120 s. */
const UNDELIVERED_S = 130

/** Connections in their pause, each with the MAC of the node that has got the confirmation. */
const CONFIRMED = 'confirmed'
/** Name of a set with the connections whose confirmed packet has not left for the pod, and of the counter of their packets. */
export const UNDELIVERED = 'undelivered'

const [FIRST, SECOND] = QUESTIONS

/** It is the same before and after kube-proxy has changed the packet. */
const trackedKey = ({ family }: Family): string =>
  `ct original ${family} saddr . ct original proto-src . ct original ${family} daddr . ct original proto-dst`

/** Returns the rules that come before the one that accepts known connections. `sets`: those with the addresses of Services. */
export const confirmationRules = ({ family, ttl }: Family, sets: readonly string[]) =>
  sets.flatMap((set): Chain['rules'] => {
    const isForwarded = `${ttl} < ${FIRST} ct state established ${family} daddr @${set} ether saddr @${NODE_MACS}`
    return [
      [`${isForwarded} jump confirm`, 'another node has passed it on'],
      [`${isForwarded} jump to-sender`, 'the confirmation'],
    ]
  })

/** They use no chain and no set of a former release, which could not delete those after a rollback. */
export function confirmationChains(words: Family): Chain[] {
  const { ttl } = words
  const withSender = `${connectionKey(words)} . ether saddr`
  const tracked = trackedKey(words)
  const cameBack = `${ttl} ${CONFIRM - 2}`
  // Its priority is above those of firewalls, and below that of IPVS.
  const delivery = (hook: string): Chain => ({
    name: `delivered-${hook}`,
    hook: `filter hook ${hook} priority filter + 50`,
    rules: [
      [
        `${ttl} < ${FIRST} meta l4proto tcp ${expireFrom(UNDELIVERED, tracked)}`,
        'a packet that another node has passed on goes to its pod',
      ],
    ],
  })
  const rules: Chain['rules'] = [
    ['meta l4proto != tcp accept', 'only TCP has a deadline'],
    ['tcp flags & (syn | rst) != 0 accept', 'these have none'],
    [`${cameBack} update @${CONFIRMED} { ${withSender} timeout ${PAUSE_MS}ms }`, 'a pause begins'],
    [
      `${cameBack} meta l4proto tcp update @${UNDELIVERED} { ${tracked} timeout ${UNDELIVERED_S}s }`,
      'until the packet goes to its pod',
    ],
    [`${cameBack} ${ttl} set ${SECOND} accept`, 'the confirmation has come back: enough hops'],
    [`${ttl} != { ${QUESTIONS.map((it) => it - 1).join(', ')} } accept`, 'not a question'],
    [`${withSender} @${CONFIRMED} accept`, 'confirmed a moment ago'],
    [
      `meta l4proto tcp ${tracked} @${UNDELIVERED} counter name ${UNDELIVERED} accept`,
      'this node drops its packets: the deadline must pass',
    ],
    [`${ttl} set ${CONFIRM}`, 'confirm it'],
  ]
  return [{ name: 'confirm', rules }, delivery('input'), delivery('postrouting')]
}

export const confirmationElements = (words: Family): Elements[] => [
  connectionSet(words, CONFIRMED, ['ether_addr']),
  connectionSet(words, UNDELIVERED),
]
