/**
 * BGPPeer: settings for the session with one BGP router (metallb.io/v1beta2, api/v1beta2/bgppeer_types.go).
 * The deprecated v1beta1 is still served; core/admission/convert.ts converts it.
 */
import * as z from 'zod'
import type { CustomResource, PrinterColumn, ValidationRule } from './schema.ts'
import { flag, integer, labelSelectors, longList, text, time, validationRules } from './schema.ts'
import { durationRule, ipRule, isDuration, singleLineRule } from './validation-rules.ts'

const asn = (min: number, description: string) =>
  integer(min, 4_294_967_295, 'int64').describe(description)

/** Text for which the API server checks rules. It needs a limit of the length for that. */
const checkedText = (maxLength: number, ...rules: readonly ValidationRule[]) =>
  z.string().meta({ maxLength, ...(rules.length > 0 && validationRules(...rules)) })

/** Go duration, for example `90s` or `1m30s`. `rules`: for a valid one. */
const duration = (description: string, name = '', ...rules: ValidationRule[]) =>
  checkedText(
    64,
    ...(rules.length > 0 ? [durationRule(name)] : []),
    ...rules.map((it) => ({ ...it, rule: `!${isDuration('self')} || ${it.rule}` })),
  )
    .optional()
    .describe(description)

const ipAddress = (name: string, description: string) =>
  checkedText(64, ipRule(name)).optional().describe(description)

const singleLine = (name: string, description: string) =>
  checkedText(4096, singleLineRule(name)).optional().describe(description)

/** Fields that are the same in v1beta1 and v1beta2. */
const commonFields = {
  myASN: asn(0, 'AS number of the nodes. Allowed: 1 to 4294967295.'),
  sourceAddress: ipAddress('source IP', 'Source IP address of the session.'),
  holdTime: duration(
    'Hold time (RFC 4271): the session ends after this time without a message from the peer. At least 3s, or 0s for no limit. Default: 3 * keepaliveTime, or 90s if that is not set.',
    'hold time',
    {
      rule: 'duration(self.trim()).getSeconds() == 0 || duration(self.trim()).getSeconds() >= 3',
      message: 'invalid hold time: must be 0 or >=3s',
    },
  ),
  keepaliveTime: duration(
    'Interval between keepalive messages to the peer (RFC 4271). At most holdTime.',
  ),
  routerID: ipAddress(
    'router ID',
    'BGP router ID of the nodes, in the form of an IPv4 address. Default: the IPv4 address of the node on the interface of the session, or without one, a hash of its name.',
  ),
  bfdProfile: text(
    'Name of the BFDProfile for the session: BFD notices within a second that the peer does not answer.',
  ),
  ebgpMultiHop: flag('Whether the peer is more than one hop away. Only for peers in another AS.'),
}

export const bgpPeerSpec = z
  .object({
    ...commonFields,
    peerASN: asn(0, 'AS number of the peer. Required unless dynamicASN is set.').optional(),
    localASN: asn(1, 'AS number to present to this peer instead of myASN.').optional(),
    dynamicASN: z
      .enum(['internal', 'external'])
      .optional()
      .describe(
        'Learns the AS number of the peer instead of peerASN. internal: it must equal localASN, or myASN without it. external: it must differ.',
      ),
    peerAddress: ipAddress(
      'BGPPeer address',
      'IP address of the peer. Required unless interface is set.',
    ),
    interface: singleLine(
      'interface',
      'Interface for an unnumbered session, instead of peerAddress: the node finds the router on it by router advertisements.',
    ),
    peerPort: z
      .number()
      .int()
      .min(1)
      .max(16_384)
      .default(179)
      .describe('TCP port of the peer. Default: 179.'),
    connectTime: duration(
      'Interval between attempts to connect, in whole seconds from 1s to 65535s.',
      'connect time',
      {
        rule: '(duration(self.trim()).getSeconds() >= 1 && duration(self.trim()).getSeconds() <= 65535)',
        message: 'connect time should be between 1 seconds to 65535',
      },
      {
        rule: 'duration(self.trim()).getMilliseconds() % 1000 == 0',
        message: 'connect time should contain a whole number of seconds',
      },
    ),
    nodeSelectors: labelSelectors(
      'Label selectors for the nodes that connect to the peer. One match is enough. Default: all nodes.',
    ),
    password: singleLine(
      'password',
      'Password for TCP MD5 authentication. Use passwordSecret instead to keep it in a Secret. Allowed: at most 80 bytes.',
    ),
    passwordSecret: z
      .object({
        name: text('Name of the Secret.'),
        namespace: text('Ignored. The Secret must be in the namespace of the BGPPeer.'),
      })
      .optional()
      .meta({ 'x-kubernetes-map-type': 'atomic' })
      .describe(
        'Secret of type kubernetes.io/basic-auth with the password for TCP MD5 authentication in its key password.',
      ),
    enableGracefulRestart: flag(
      'Whether the peer keeps the routes of the node while its speaker restarts (RFC 4724). Immutable.',
    ).meta(
      validationRules({
        rule: 'self == oldSelf',
        message: 'EnableGracefulRestart cannot be changed after creation',
      }),
    ),
    vrf: singleLine('VRF name', 'Name of the VRF for the session. Default: the default VRF.'),
    disableMP: flag('Deprecated and ignored. See dualStackAddressFamily.'),
    dualStackAddressFamily: flag(
      'Whether the session carries both IPv4 and IPv6 routes. Default: only routes of the address family of the session.',
    ),
  })
  .meta(
    validationRules(
      { rule: 'self.myASN != 0', message: 'missing local ASN' },
      {
        rule: '(has(self.peerASN) && self.peerASN != 0) || has(self.dynamicASN)',
        message: 'missing peer ASN and dynamicASN',
      },
      {
        rule: '!has(self.peerASN) || self.peerASN == 0 || !has(self.dynamicASN)',
        message: 'both peer ASN and dynamicASN specified',
      },
      {
        rule: '!has(self.ebgpMultiHop) || !self.ebgpMultiHop || !has(self.peerASN) || self.peerASN != self.myASN',
        message: 'invalid ebgp-multihop parameter set for an ibgp peer',
      },
      {
        rule: "(has(self.peerAddress) && self.peerAddress != '') || (has(self.interface) && self.interface != '')",
        message: 'peer has no Address or Interface specified',
      },
      {
        rule: "!has(self.peerAddress) || self.peerAddress == '' || !has(self.interface) || self.interface == ''",
        message: 'peer has both Address and Interface specified',
      },
      {
        rule: `!has(self.holdTime) || !has(self.keepaliveTime) || !${isDuration('self.holdTime')} || !${isDuration('self.keepaliveTime')} || duration(self.keepaliveTime.trim()) <= duration(self.holdTime.trim())`,
        message: 'invalid keepaliveTime, must be lower than holdTime',
      },
      {
        rule: "!has(self.password) || self.password == '' || !has(self.passwordSecret) || !has(self.passwordSecret.name) || self.passwordSecret.name == ''",
        message: 'can not have both password and secret ref set in peer config',
      },
    ),
  )

const nodeSelectorV1beta1 = z.object({
  matchLabels: z.record(z.string(), z.string()).optional(),
  matchExpressions: z
    .array(
      z.object({
        key: z.string(),
        operator: z.string(),
        values: z.array(z.string()).min(1).meta(longList),
      }),
    )
    .meta(longList)
    .optional(),
})

export const bgpPeerSpecV1beta1 = z
  .object({
    ...commonFields,
    peerASN: asn(0, 'AS number of the peer. Allowed: 1 to 4294967295.'),
    peerAddress: checkedText(64, ipRule('BGPPeer address')).describe('IP address of the peer.'),
    peerPort: z
      .number()
      .int()
      .min(0)
      .max(16_384)
      .optional()
      .describe('TCP port of the peer. Default: 179.'),
    nodeSelectors: z
      .array(nodeSelectorV1beta1)
      .meta(longList)
      .optional()
      .describe(
        'Label selectors for the nodes that connect to the peer. One match is enough. Default: all nodes.',
      ),
    password: singleLine(
      'password',
      'Password for TCP MD5 authentication. Allowed: at most 80 bytes.',
    ),
  })
  .meta(
    validationRules(
      { rule: 'self.myASN != 0', message: 'missing local ASN' },
      { rule: 'self.peerASN != 0', message: 'missing peer ASN' },
      { rule: "self.peerAddress != ''", message: 'peer has no Address specified' },
    ),
  )

/** Enough to find a common cause; the status of a peer of many nodes must stay small. */
export const MAX_FAILING_NODES = 20

const count = (description: string) => z.int().min(0).optional().describe(description)

const lastSession = z.object({
  node: z.string().describe('Name of the node.'),
  since: time('Time at which its last session was established.'),
  revision: text('Revision of the last speaker pod that was ready with a session.'),
})

const turn = z.object({
  node: z.string().describe('Name of the node.'),
  since: time('Time at which it got the turn.'),
  sessionSince: time('Time at which the session that it may restart was established.'),
})

export type LastSession = z.infer<typeof lastSession>
export type Turn = z.infer<typeof turn>

export const bgpPeerStatus = z.object({
  nodes: count(
    'Number of nodes that have a session with the peer, established or not. Bellwether extension.',
  ),
  establishedNodes: count('Number of nodes whose session is established. Bellwether extension.'),
  bfdUpNodes: count(
    'Number of nodes whose BFD session is up. Absent without a BFDProfile. Bellwether extension.',
  ),
  failingNodes: z
    .array(
      z.object({
        node: z.string().describe('Name of the node.'),
        since: time('Time at which the session ended, or at which the speaker started.'),
        error: z.string().describe('Last error.'),
      }),
    )
    .max(MAX_FAILING_NODES)
    .optional()
    .describe(
      `Nodes without an established session, then those whose session has a problem: at most ${MAX_FAILING_NODES}. Bellwether extension.`,
    ),
  lastSessions: z
    .array(lastSession)
    .optional()
    .describe(
      'Nodes that have had a session. A new speaker there is ready only with a session, unless the node has booted and the revision is the same. Bellwether extension.',
    ),
  turn: turn
    .optional()
    .describe(
      'Node that may now restart its session, to apply an edit. The others wait until it has a session again. Bellwether extension.',
    ),
})

export type BgpPeerStatus = z.infer<typeof bgpPeerStatus>

const columns: readonly PrinterColumn[] = [
  { name: 'Address', type: 'string', jsonPath: '.spec.peerAddress' },
  { name: 'ASN', type: 'string', jsonPath: '.spec.peerASN' },
  { name: 'BFD Profile', type: 'string', jsonPath: '.spec.bfdProfile' },
  { name: 'Multi Hops', type: 'string', jsonPath: '.spec.ebgpMultiHop' },
]

export const BGP_PEER: CustomResource = {
  kind: 'BGPPeer',
  plural: 'bgppeers',
  version: 'v1beta2',
  description: 'BGP router to which the nodes announce addresses.',
  columns: [
    ...columns,
    { name: 'Nodes', type: 'integer', jsonPath: '.status.nodes' },
    { name: 'Established', type: 'integer', jsonPath: '.status.establishedNodes' },
  ],
  spec: bgpPeerSpec,
  status: bgpPeerStatus,
  deprecatedVersions: [
    {
      version: 'v1beta1',
      deprecation: 'v1beta1 is deprecated, please use v1beta2',
      columns,
      spec: bgpPeerSpecV1beta1,
    },
  ],
}
