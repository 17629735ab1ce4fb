/** Why a frame was not answered: label `reason` of the metric `bellwether_frames_dropped_total`. */
export type PacketDropReason = keyof typeof DROP_REASON_TEXTS

const NOT_A_REQUEST = 'neither a request nor the reply to one'
const NOT_ND = 'no neighbor discovery message (RFC 4861, section 4)'
const INVALID_ND = 'invalid by RFC 4861, sections 7.1.1 and 7.1.2'

/** For docs/reference/metrics.md. */
export const DROP_REASON_TEXTS = {
  notAnnounced: 'request for an address that this node does not own',
  notOnThisInterface: 'the L2Advertisement excludes the interface',
  interfaceNotAnnouncing: 'the speaker does not announce on the interface',
  reversePathFilter:
    '`rp_filter` drops clients on the interface; another one on its segment answers',
  notForUs: 'addressed to the MAC of another host',
  vlanTagged: 'of a VLAN without an interface on this node',
  outgoing: 'sent by this node',
  arpReply: NOT_A_REQUEST,
  arpRequest: NOT_A_REQUEST,
  ndAdvertisement: NOT_A_REQUEST,
  ndSolicitation: NOT_A_REQUEST,
  arpAnnouncement: 'gratuitous ARP packet of its sender',
  ndUnsolicited: 'unsolicited neighbor advertisement to this host',
  noPendingProbe: "reply to no probe of the speaker; usually to a request of the node's kernel",
  noOwnershipLease: 'the ownership lease was expired, after a process pause',
  beforeTakeover: 'this node had not announced the address yet; the previous owner answers',
  notYetAnnounced: 'the address was being probed for conflicts',
  yielded:
    'the address was left to another host: `--address-conflict=yield`, or after a network interruption',
  senderMulticast: 'its sender is a multicast address',
  senderIsSelf: 'its sender is this node',
  oversized: 'longer than 190 bytes',
  queueFull: '4096 others were queued',
  sendFailed: 'the kernel refused to send the reply',
  conflictLimit: 'shows an address conflict beyond the number that is tracked',
  ethernetTruncated: 'no Ethernet frame with ARP or IPv6',
  ethernetUnknownType: 'no Ethernet frame with ARP or IPv6',
  arpTruncated: 'no ARP packet for IPv4 (RFC 826)',
  arpNotEthernetIpv4: 'no ARP packet for IPv4 (RFC 826)',
  arpUnknownOperation: 'no ARP packet for IPv4 (RFC 826)',
  ipv6Truncated: NOT_ND,
  notIpv6: NOT_ND,
  notIcmpv6: NOT_ND,
  ndTruncated: NOT_ND,
  ndUnknownType: NOT_ND,
  ndHopLimit: 'passed a router: its hop limit is not 255',
  ndCode: INVALID_ND,
  ndChecksum: INVALID_ND,
  ndSourceMulticast: INVALID_ND,
  ndTargetMulticast: INVALID_ND,
  ndOption: INVALID_ND,
  ndBadFlags: INVALID_ND,
  ndBadProbe: INVALID_ND,
} as const
