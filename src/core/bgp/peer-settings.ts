/** Settings of one BGP session: a BGPPeer as it applies to one node. */
import type { BfdSettings } from '../bfd/bfd-settings.ts'
import { formatIp, sameIp } from '../net/ip.ts'
import type { Family, Ip } from '../net/ip.ts'

export interface PeerSettings {
  /** Name of the BGPPeer. */
  readonly name: string
  readonly address: Ip
  /**
   * Unnumbered session: `address` is that of the router that advertises itself on this interface, and `UNKNOWN_NEIGHBOR`
   * until there is one.
   */
  readonly interface?: string
  readonly port: number
  /** AS number that this node presents to the peer. */
  readonly localAsn: number
  /** `internal`: it must be `localAsn`. `external`: it must differ. */
  readonly peerAsn: number | 'internal' | 'external'
  /** IPv4 address. Absent: the local address of the session, or one derived from the node. */
  readonly routerId?: Ip
  /** Proposed hold time; 0: none. */
  readonly holdTimeMs: number
  /** Absent: a third of the negotiated hold time. */
  readonly keepaliveMs?: number
  /** Time between attempts to connect. Absent: back-off (connect-backoff.ts). */
  readonly connectRetryMs?: number
  readonly sourceAddress?: Ip
  /** Name of the VRF, to whose device the sockets are bound. */
  readonly vrf?: string
  /** TCP MD5 signature (RFC 2385). */
  readonly password?: string
  /** Generalized TTL security mechanism (RFC 5082): accept only packets with TTL 255. */
  readonly ttlSecurity: boolean
  /** The peer keeps the routes while the speaker is replaced (RFC 4724). */
  readonly gracefulRestart?: boolean
  /** Address families to negotiate. */
  readonly families: readonly Family[]
  /** Absent: without BFD. */
  readonly bfd?: BfdSettings
}

export const UNKNOWN_NEIGHBOR: Ip = { family: 6, value: 0n }

/** Returns false for an unnumbered session without a neighbor. */
export const hasAddress = ({ address }: PeerSettings): boolean => !sameIp(address, UNKNOWN_NEIGHBOR)

/** Returns the device to which the sockets are bound (SO_BINDTODEVICE). */
export const deviceOf = ({ interface: name, vrf }: PeerSettings): string | undefined => name ?? vrf

/** Returns whether the timers differ, which a connection gets once, with its OPEN messages. */
export const hasOtherTimers = (a: PeerSettings, b: PeerSettings): boolean =>
  a.holdTimeMs !== b.holdTimeMs || a.keepaliveMs !== b.keepaliveMs

/** Returns whether the settings are those of another connection: the peer must not keep the routes of the old one. */
export const needsReconnect = (a: PeerSettings, b: PeerSettings): boolean =>
  formatConnection(a) !== formatConnection(b)

const formatConnection = (settings: PeerSettings): string => {
  const { address, port, localAsn, peerAsn, routerId, sourceAddress } = settings
  const { interface: name, vrf, password, ttlSecurity, gracefulRestart, families } = settings
  const addresses = [address, routerId, sourceAddress].map((ip) => ip && formatIp(ip))
  return JSON.stringify([
    addresses,
    port,
    localAsn,
    peerAsn,
    name,
    vrf,
    password,
    ttlSecurity,
    gracefulRestart,
    families,
  ])
}
