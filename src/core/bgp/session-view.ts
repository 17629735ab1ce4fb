/** State and counters of one BGP session, for people and metrics. */
import type { BfdCounters } from '../bfd/bfd-effects.ts'
import { formatIp } from '../net/ip.ts'
import type { MessageKind } from '../wire/bgp/message.ts'
import type { PeerSettings } from './peer-settings.ts'

/** RFC 4271, section 8.2.2. `active` does not exist: this side always connects. */
export type SessionState = 'idle' | 'connect' | 'openSent' | 'openConfirm' | 'established'

export interface SessionStatus {
  /** Name of the BGPPeer. */
  readonly peer: string
  /** Label of MetalLB's metrics: `192.0.2.1:179`, `[2001:db8::1]:179`; unnumbered: `eth0:179`. */
  readonly address: string
  readonly state: SessionState
  /** Time of the last change to `established` or from it, or of the start. */
  readonly since: number
  /** Cleared when the session is established. */
  readonly lastError?: SessionError
  /** Why some routes cannot be advertised, for example without a next hop of their family. */
  readonly problems: readonly string[]
  /** Whether the BFD session is up. Absent: without BFD. */
  readonly isBfdUp?: boolean
  /** Negotiated, while the session is established; 0: none. frr-k8s does not report it. */
  readonly holdTimeMs?: number
  /** The session has the settings from before an edit (peer-edits.ts). */
  readonly isOutdated?: true
}

export interface SessionError {
  /** With a hint at the cause: "no answer to SYN: TCP MD5 mismatch or firewall". */
  readonly text: string
  /** First time in an unbroken series of the same error. */
  readonly since: number
}

/** Since the start of the session. */
export interface SessionCounters {
  readonly sent: Record<MessageKind, number>
  readonly received: Record<MessageKind, number>
  /** Received UPDATEs with errors (RFC 7606), by reason. */
  readonly malformed: Record<string, number>
}

export interface SessionView extends SessionStatus, SessionCounters {
  /** Name of the VRF; `default` without one, as in FRR. */
  readonly vrf: string
  /** Prefixes that the peer should have. */
  readonly wantedPrefixes: number
  /** Prefixes that the peer has. */
  readonly advertisedPrefixes: number
  /** Prefixes that differ from those that the peer has: to advertise, to change or to withdraw. */
  readonly pendingPrefixes: number
  readonly bfd?: Readonly<BfdCounters>
}

/** Fields that all backends report: frr-k8s has no counters. */
export type SessionReport = SessionStatus &
  Pick<SessionView, 'vrf' | 'wantedPrefixes'> &
  Partial<SessionView>

export function nameOf(settings: PeerSettings): Pick<SessionStatus, 'peer' | 'address'> {
  const { name: peer, address, interface: device, port } = settings
  const host = address.family === 4 ? formatIp(address) : `[${formatIp(address)}]`
  return { peer, address: `${device ?? host}:${port}` }
}
