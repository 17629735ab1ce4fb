/**
 * Lookup table of the VIPs that this node answers for. A lookup by the bytes of a frame takes constant time
 * and allocates nothing.
 */
import { parseIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'

/** An address that this node announces. */
export interface AnnouncedVip {
  readonly ip: string
  readonly interfaces: readonly string[] | 'all'
  /** TCP port for proxy-rule-checks.ts; only new addresses have one. */
  readonly checkPort?: number
  /** For how long the address has had an owner, this node or another; default: 0. */
  readonly ageMs?: number
  /** Another node takes the address over, or may do so: this one answers until that node announces it. */
  readonly releasing?: boolean
  /** With `releasing`: that announcement is not enough, and the gossip thread ends the handover (election/handover/handover.ts). */
  readonly waitsForTaken?: true
  /** The address is not in service: probe for conflicts first (RFC 5227). */
  readonly probeFirst?: boolean
}

export interface Vip extends Omit<AnnouncedVip, 'ip'> {
  readonly ip: Ip
  /** `ip` in canonical form. */
  readonly text: string
}

/** An IPv6 address as four signed 32-bit numbers, which V8 stores unboxed. */
type Ipv6Words = readonly [number, number, number, number]

interface HashedVip {
  readonly words: Ipv6Words
  readonly vip: Vip
}

export class VipTable {
  readonly #byText = new Map<string, Vip>()
  readonly #ipv4 = new Map<number, Vip>()
  /** By hash of the four words; collisions are rare. */
  readonly #ipv6 = new Map<number, HashedVip[]>()

  constructor(announced: readonly AnnouncedVip[] = []) {
    for (const vip of announced) this.set(vip)
  }

  /** Adds or replaces a VIP. Ignores an invalid address. */
  set(announced: AnnouncedVip): void {
    const text = announced.ip
    const ip = this.getByText(text)?.ip ?? parseIp(text)
    if (!ip) return
    const vip = { ...announced, ip, text }
    this.delete(text)
    this.#byText.set(text, vip)
    if (ip.family === 4) {
      this.#ipv4.set(toIpv4Word(ip), vip)
      return
    }
    const words = toIpv6Words(ip)
    const hash = hashIpv6Words(...words)
    this.#ipv6.set(hash, [...(this.#ipv6.get(hash) ?? []), { words, vip }])
  }

  /** Looks up the address in the 4 bytes from `offset` on. */
  getIpv4At(view: DataView, offset: number): Vip | undefined {
    return this.#ipv4.get(view.getInt32(offset))
  }

  /** Looks up the address in the 16 bytes from `offset` on. */
  getIpv6At(view: DataView, offset: number): Vip | undefined {
    if (this.#ipv6.size === 0) return undefined
    const a = view.getInt32(offset)
    const b = view.getInt32(offset + 4)
    const c = view.getInt32(offset + 8)
    const d = view.getInt32(offset + 12)
    const sameHash = this.#ipv6.get(hashIpv6Words(a, b, c, d))
    if (!sameHash) return undefined
    for (const { words, vip } of sameHash) {
      if (words[3] === d && words[2] === c && words[1] === b && words[0] === a) return vip
    }
    return undefined
  }

  getByText(text: string): Vip | undefined {
    return this.#byText.get(text)
  }

  get size(): number {
    return this.#byText.size
  }

  delete(text: string): void {
    const ip = this.getByText(text)?.ip
    if (!ip) return
    this.#byText.delete(text)
    if (ip.family === 4) {
      this.#ipv4.delete(toIpv4Word(ip))
      return
    }
    const hash = hashIpv6Words(...toIpv6Words(ip))
    const others = (this.#ipv6.get(hash) ?? []).filter(({ vip }) => vip.ip.value !== ip.value)
    if (others.length > 0) this.#ipv6.set(hash, others)
    else this.#ipv6.delete(hash)
  }

  [Symbol.iterator](): Iterator<Vip> {
    return this.#byText.values()
  }
}

const toIpv4Word = ({ value }: Ip): number => Number(value) | 0

const toIpv6Words = ({ value }: Ip): Ipv6Words => [
  Number(value >> 96n) | 0,
  Number((value >> 64n) & 0xffffffffn) | 0,
  Number((value >> 32n) & 0xffffffffn) | 0,
  Number(value & 0xffffffffn) | 0,
]

/** Consecutive addresses have different hashes. */
const hashIpv6Words = (a: number, b: number, c: number, d: number): number =>
  (Math.imul(Math.imul(Math.imul(a, 31) + b, 31) + c, 31) + d) | 0

export const allowsInterface = (vip: Vip, name: string): boolean =>
  vip.interfaces === 'all' || vip.interfaces.includes(name)
