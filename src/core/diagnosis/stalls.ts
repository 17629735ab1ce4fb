/**
 * Stalls: a node is declared dead, and the same speaker is back before the node is gone. Without connection forwarding, such a
 * false alarm resets connections. Only the first monitor of the node finds it, so that there is one event.
 */
import type { DetectionMode } from '../failure-detector/detector-profiles.ts'
import { assignMonitors } from '../failure-detector/ring.ts'
import { formatAdvice } from '../reasons/advice.ts'
import type { Remedy } from '../reasons/advice.ts'
import { GONE_MS } from '../node-failure/dead-nodes.ts'
import type { DeadNode } from '../node-failure/dead-nodes.ts'
import type { KubeEvent } from '../reasons/event-remedies.ts'

/** `patient` sits out 4 s. The measured silence also includes the ping intervals before and after it. */
const MAX_PATIENT_MS = 4800

const IF_LOSS = 'Heavy packet loss looks the same: kubectl bellwether doctor names it'

export interface Stall {
  readonly node: string
  readonly silentMs: number
}

interface Member {
  readonly name: string
  /** Different after each start of its speaker; undefined for MetalLB. */
  readonly verificationTag?: number | undefined
}

interface LostMember extends Member {
  readonly lostAt: number
  /** Last sign of life; undefined: the node was not declared dead. */
  silentSince?: number
}

export class Stalls {
  readonly #self: string
  #members: readonly Member[] = []
  readonly #lost = new Map<string, LostMember>()

  constructor(self: string) {
    this.#self = self
  }

  /** Takes the dead nodes, after the members without them. `silentSince`: by the clock of `now`. */
  setDeadNodes(nodes: readonly Pick<DeadNode, 'node' | 'silentSince'>[]): void {
    for (const { node, silentSince } of nodes) {
      const lost = this.#lost.get(node)
      if (lost) lost.silentSince ??= silentSince
    }
  }

  /** Takes all members. Returns the stalls that have ended, and that this speaker reports. */
  setMembers(members: readonly Member[], now: number): Stall[] {
    const stalls = members.flatMap((member) => this.#findStall(member, now) ?? [])
    const names = new Set(members.map(({ name }) => name))
    for (const [name, { lostAt }] of this.#lost) {
      if (names.has(name) || now - lostAt >= GONE_MS) this.#lost.delete(name)
    }
    for (const member of this.#members) {
      if (!names.has(member.name)) this.#lost.set(member.name, { ...member, lostAt: now })
    }
    this.#members = members
    return stalls.filter(({ node }) => this.#isFirstMonitor(node))
  }

  #findStall({ name: node, verificationTag }: Member, now: number): Stall | undefined {
    const lost = this.#lost.get(node)
    if (lost?.silentSince === undefined || verificationTag === undefined) return undefined
    const silentMs = now - lost.silentSince
    const isStall = lost.verificationTag === verificationTag && silentMs < GONE_MS
    return isStall ? { node, silentMs } : undefined
  }

  #isFirstMonitor(node: string): boolean {
    const ring = this.#members.map(({ name, verificationTag }) => {
      return { name, canMonitor: verificationTag !== undefined }
    })
    return assignMonitors(ring, 1).get(node)?.[0] === this.#self
  }
}

/** `isBypassed`: a replacement of kube-proxy gets the packets first, so connection forwarding is no remedy. */
export function buildStallEvent(
  { node, silentMs }: Stall,
  detection: DetectionMode,
  isBypassed = false,
): KubeEvent<'NodeStalled'> {
  const cause = isBypassed
    ? 'With a network plugin instead of kube-proxy'
    : 'Without connection forwarding'
  const text = `${node} was declared dead, but was only silent for ${(silentMs / 1000).toFixed(1)} s. ${cause}, this resets the open connections of its addresses`
  // With `fast`, a silent node is gone at once, so connection forwarding alone does not help.
  const other: Remedy = isBypassed
    ? `find out why ${node} stalls (docs/platforms.md#without-kube-proxy)`
    : `use the connection forwarding of the full manifest${detection === 'fast' ? ' with --failure-detection=steady' : ''} (docs/open-connections.md)`
  const remedy: Remedy =
    detection !== 'patient' && silentMs <= MAX_PATIENT_MS
      ? `set --failure-detection=patient, which sits out 4 s, or ${other}`
      : other
  return {
    type: 'Warning',
    reason: 'NodeStalled',
    message: formatAdvice({ text, remedy: `${remedy}. ${IF_LOSS}` }),
  }
}
