/**
 * Recognizes in the logs of all speakers that one of them got too little CPU time, for tests on an overloaded machine:
 * its addresses then move, as they do when it fails.
 */

/** Bellwether's speakers declare a member dead 2 s after its last answer, which may be older than its pause. */
const MIN_PAUSE_MS = 1500

export interface SpeakerLogs {
  /** Lines by node, each after its time. */
  readonly lines: ReadonlyMap<string, readonly string[]>
  /** Nodes with a speaker of Bellwether. The others have one of MetalLB. */
  readonly bellwether: ReadonlySet<string>
}

/**
 * Returns whether the speaker on a node has failed since then. One of Bellwether must have logged the pause itself: if
 * others only declared it dead, their failure detector is wrong.
 */
export function wasStarved(node: string, fromMs: number, logs: SpeakerLogs): boolean {
  const recent = (lines: readonly string[]) =>
    lines.filter((line) => Date.parse(line.split(' ', 1)[0] ?? '') >= fromMs)
  const all = recent([...logs.lines.values()].flat())
  // hashicorp/memberlist, state.go
  if (all.some((line) => line.includes(`memberlist: Marking ${node} as failed`))) return true
  if (!logs.bellwether.has(node)) return all.some((line) => isDeathOf(node, line))
  return recent(logs.lines.get(node) ?? []).some((line) => pausedMs(line) >= MIN_PAUSE_MS)
}

const isDeathOf = (node: string, line: string): boolean =>
  ['"member-state-changed"', `"name":"${node}"`, '"to":"dead"'].every((it) => line.includes(it))

const pausedMs = (line: string): number =>
  line.includes('"process-paused"') ? Number(/"pausedMs":(\d+)/.exec(line)?.[1]) : 0
