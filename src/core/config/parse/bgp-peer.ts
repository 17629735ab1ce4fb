/** Parses and validates BGPPeers, with MetalLB's rules and messages for FRR (internal/config). */
import type * as z from 'zod'
import { parseGoDuration } from '../../go-duration.ts'
import { parseIp, withHiddenFault } from '../../net/ip.ts'
import { TTL_SECURITY, readAnnotation } from '../annotations.ts'
import { ObjectProblems } from '../config-problem.ts'
import type { ConfigProblem } from '../config-problem.ts'
import type { bfdProfileSpec } from '../crd/bfd-profile.ts'
import { bgpPeerSpec } from '../crd/bgp-peer.ts'
import { checkSelectors } from '../label-selector.ts'
import { parseObject, parseOnce, trimPassword } from './object.ts'
import type { ParsedObject } from './object.ts'
import { NOT_UNICODE, decodeText } from '../../text.ts'
import { encodeUtf8 } from '../../wire/utf8.ts'

type PeerSpec = z.infer<typeof bgpPeerSpec>
type BfdProfileSpec = z.infer<typeof bfdProfileSpec>

export interface BgpPeer extends Omit<ParsedObject<PeerSpec>, 'problems'> {
  /** Password in the spec or the Secret; '': none. */
  readonly password: string
  /** Whether to accept packets from the peer only with TTL 255 (RFC 5082). */
  readonly ttlSecurity: boolean
  readonly bfdProfile: BfdProfileSpec | undefined
}

/** Secret with the password of a peer. */
export interface PasswordSecret {
  readonly type?: string | undefined
  readonly password?: Uint8Array | undefined
}

export interface PeerReferences {
  /** By name. */
  readonly bfdProfiles: ReadonlyMap<string, BfdProfileSpec>
  /** By name. Undefined: skip the checks of Secrets. */
  readonly secrets: ReadonlyMap<string, PasswordSecret> | undefined
}

export function parseBgpPeer(
  object: unknown,
  references: PeerReferences,
  all: ConfigProblem[],
): BgpPeer | undefined {
  const peer = parseAlone(object, all)
  if (!peer) return undefined
  const { spec, name } = peer
  if (!spec.passwordSecret?.name && !spec.bfdProfile) return peer
  const problems = new ObjectProblems(`BGPPeer/${name}`, all)
  const password = readPassword(peer, references.secrets, problems)
  const bfdProfile = references.bfdProfiles.get(spec.bfdProfile ?? '')
  if (spec.bfdProfile && !bfdProfile) {
    const message = `peer ${name} referencing non existing bfd profile ${spec.bfdProfile}`
    problems.add('spec.bfdProfile', message, true, message)
  }
  return { ...peer, password, bfdProfile }
}

/** Parses what does not depend on other objects. */
const parseAlone = parseOnce((object, all): BgpPeer | undefined => {
  const parsed = parseObject('BGPPeer', bgpPeerSpec, object, all)
  if (!parsed) return undefined
  const { problems, ...peer } = parsed
  const { spec } = peer
  checkNumbers(spec, problems)
  checkAddresses(spec, problems)
  checkTimers(spec, problems)
  const own = spec.passwordSecret?.name ? '' : (spec.password ?? '')
  const password = checkPassword('spec.password', own, problems)
  checkSelectors('spec.nodeSelectors', spec.nodeSelectors ?? [], problems)
  return { ...peer, password, ttlSecurity: readTtlSecurity(parsed), bfdProfile: undefined }
})

function readTtlSecurity(peer: ParsedObject<PeerSpec>): boolean {
  const isOn = readAnnotation(peer.annotations, TTL_SECURITY) ?? false
  if (isOn && peer.spec.ebgpMultiHop) {
    const message = `packets from such a peer never arrive with TTL 255: remove the field or the annotation ${TTL_SECURITY}`
    peer.problems.add('spec.ebgpMultiHop', message)
  }
  return isOn
}

function checkNumbers(spec: PeerSpec, problems: ObjectProblems): void {
  const { myASN, peerASN = 0, dynamicASN, ebgpMultiHop } = spec
  if (myASN === 0) problems.add('spec.myASN', 'missing local ASN')
  if (peerASN === 0 && !dynamicASN) {
    problems.add('spec.peerASN', 'missing peer ASN and dynamicASN')
  }
  if (peerASN !== 0 && dynamicASN) {
    problems.add('spec.dynamicASN', 'both peer ASN and dynamicASN specified')
  }
  if (ebgpMultiHop && peerASN === myASN) {
    problems.add('spec.ebgpMultiHop', 'invalid ebgp-multihop parameter set for an ibgp peer')
  }
}

function checkAddresses(spec: PeerSpec, problems: ObjectProblems): void {
  if (!spec.peerAddress && !spec.interface) {
    problems.add('spec.peerAddress', 'peer has no Address or Interface specified')
  }
  if (spec.peerAddress && spec.interface) {
    problems.add('spec.interface', 'peer has both Address and Interface specified')
  }
  for (const [field, what] of [
    ['peerAddress', 'BGPPeer address'],
    ['routerID', 'router ID'],
    ['sourceAddress', 'source IP'],
  ] as const) {
    const text = spec[field]
    if (text && !parseIp(text)) {
      const message = `invalid ${what} "${text}": expected an IP address`
      problems.add(`spec.${field}`, withHiddenFault(message, text))
    }
  }
  if (spec.routerID && parseIp(spec.routerID)?.family === 6) {
    const message = `invalid router ID "${spec.routerID}": expected the form of an IPv4 address`
    problems.add('spec.routerID', message)
  }
  for (const field of ['interface', 'vrf'] as const) {
    if (/[\r\n]/.test(spec[field] ?? '')) {
      problems.add(`spec.${field}`, field + NOT_ONE_LINE)
    }
  }
}

const NOT_ONE_LINE = ' contains invalid characters: expected one line'

const TIMERS = 'invalid BGPPeer timers: '

function checkTimers(spec: PeerSpec, problems: ObjectProblems): void {
  const read = (field: 'holdTime' | 'keepaliveTime' | 'connectTime') => {
    const text = spec[field]
    const ms = text === undefined ? undefined : parseGoDuration(text)
    if (text !== undefined && ms === undefined) {
      problems.add(`spec.${field}`, `invalid duration "${text}": expected such as 90s or 1m30s`)
    }
    return ms
  }
  const [holdTime, keepaliveTime, connectTime] = [
    read('holdTime'),
    read('keepaliveTime'),
    read('connectTime'),
  ]
  const holdMs = holdTime ?? (keepaliveTime ?? 0) * 3
  const seconds = Math.trunc(holdMs / 1000)
  if (seconds !== 0 && seconds < 3) {
    const got = spec.holdTime ?? `3 * ${spec.keepaliveTime}`
    problems.add('spec.holdTime', `${TIMERS}invalid hold time "${got}": must be 0 or >=3s`)
  }
  if (keepaliveTime !== undefined && keepaliveTime < 0) {
    const message = `invalid keepaliveTime "${spec.keepaliveTime}": must not be negative`
    problems.add('spec.keepaliveTime', message)
  }
  if (keepaliveTime !== undefined && keepaliveTime > holdMs) {
    const message = `${TIMERS}invalid keepaliveTime "${spec.keepaliveTime}", must be lower than holdTime "${spec.holdTime}"`
    problems.add('spec.keepaliveTime', message)
  }
  if (connectTime === undefined) return
  if (connectTime < 1000 || connectTime > 65_535_000 || connectTime % 1000 !== 0) {
    const message = `invalid connect time "${spec.connectTime}": expected whole seconds from 1 to 65535`
    problems.add('spec.connectTime', message)
  }
}

/** Limit of the kernel (TCP_MD5SIG_MAXKEYLEN). */
const MAX_PASSWORD_BYTES = 80

function checkPassword(path: string, password: string, problems: ObjectProblems): string {
  if (/[\r\n]/.test(password)) problems.add(path, `password${NOT_ONE_LINE}`)
  const bytes = encodeUtf8(password).length
  if (bytes <= MAX_PASSWORD_BYTES) return password
  problems.add(path, `password too long: expected at most 80 bytes, got ${bytes}`)
  return ''
}

function readPassword(
  { name, namespace, spec, password }: BgpPeer,
  secrets: PeerReferences['secrets'],
  problems: ObjectProblems,
): string {
  const secretName = spec.passwordSecret?.name
  if (!secretName) return password
  const path = 'spec.passwordSecret'
  if (spec.password) {
    const message = `can not have both password and secret ref set in peer config "${namespace}"/"${name}"`
    problems.add(path, message)
  }
  if (!secrets) return ''
  const add = (message: string, details = '', transient = false) => {
    const error = `parsing peer ${name} ${message}\nfailed to parse peer ${name} password secret`
    problems.add(path, message.trim() + details, transient, error)
  }
  const secret = secrets.get(secretName)
  if (!secret) {
    const message = `secret ref not found for peer config "${namespace}"/"${name}"`
    add(message, `: "${secretName}"`, true)
    return ''
  }
  if (secret.type !== 'kubernetes.io/basic-auth') {
    // MetalLB's text ends with a space.
    const message = `secret type mismatch on "${namespace}"/"${secretName}", type "kubernetes.io/basic-auth" is expected `
    add(message, `, got "${secret.type}"`)
  }
  if (secret.password !== undefined) {
    const text = decodeText(secret.password)
    if (text !== undefined) return checkPassword(path, trimPassword(text), problems)
    problems.add(path, `password in the secret "${namespace}"/"${secretName}": ${NOT_UNICODE}`)
    return ''
  }
  add(`password not specified in the secret "${namespace}"/"${secretName}"`)
  return ''
}
