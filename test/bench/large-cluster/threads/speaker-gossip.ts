/** The election of a speaker's gossip thread. The other members exist only as a list, and the packet thread only acknowledges. */
import { serialize } from 'node:v8'
import type { EligibleMembers } from '../../../../src/core/election/members/available-nodes.ts'
import { ServingNodes } from '../../../../src/core/election/members/serving-nodes.ts'
import { VipOwners } from '../../../../src/core/election/vip-owners.ts'
import { OwnershipPublisher } from '../../../../src/speaker/gossip-thread/ownership-publisher.ts'
import { CandidateDecoder } from '../../../../src/speaker/messages/candidate-delta.ts'
import type { GossipToMain } from '../../../../src/speaker/messages/messages.ts'
import { log } from '../log.ts'
import { SELF, nodeAddress, nodeName } from '../nodes.ts'
import { thread } from './metered-thread.ts'

const toMain = (message: GossipToMain) => thread.send('toMain', message)
const vips = new VipOwners({ self: SELF, seq: 0, member: () => undefined })
const decoder = new CandidateDecoder()
const publisher: OwnershipPublisher = new OwnershipPublisher(vips, {
  clock: thread.clock,
  log,
  unixMs: () => Date.now(),
  toMain,
  toPacket(message) {
    // The sender's part of the copy.
    serialize(message)
    const ips = message.changed.map(({ ip }) => ip)
    if (ips.length === 0) return
    thread.after(0, () => {
      vips.onAnnounced(ips, thread.now())
      publisher.schedule()
    })
  },
  sendHandover: () => undefined,
  onIdle: () => undefined,
})
let eligible: EligibleMembers | undefined
/** A speaker joins the others when it has its first candidates, and elects only then. */
let hasJoined = false

function join(): void {
  hasJoined = true
  elect()
}

function elect(): void {
  if (!hasJoined) return
  const now = thread.now()
  if (eligible && vips.prepare(eligible, now)) return void thread.after(0, elect)
  vips.update(eligible, now)
  publisher.publishElection(now)
}

// As GossipLoop.
thread.on('toGossip', (message) => {
  if (message.kind === 'ownersApplied') publisher.ownersApplied()
  if (message.kind === 'currentOwners') publisher.describeAll()
  if (message.kind === 'view') toMain({ kind: 'view', view: undefined })
  if (message.kind !== 'candidates') return
  vips.setCandidates(decoder.decode(message.changes), message.isPart)
  if (!message.isPart && hasJoined) elect()
  else if (!message.isPart) thread.after(0, join)
  toMain({ kind: 'candidatesApplied' })
})

thread.on('members', (nodes) => {
  const members = nodes.map((i) => ({
    name: nodeName(i),
    address: `${nodeAddress(i)}:7946`,
    state: 'alive' as const,
    canForward: true,
    addresses: [nodeAddress(i)],
  }))
  toMain({ kind: 'members', members })
  const toMac = (i: number) => `0200${i.toString(16).padStart(8, '0')}`.match(/../g)?.join(':')
  const macs = nodes.map((i) => [toMac(i) ?? '', nodeAddress(i)] as const)
  toMain({ kind: 'speakerMacs', macs })
  if (!eligible) toMain({ kind: 'joined' })
  const names = new Set(nodes.map(nodeName))
  const serving = { problem: undefined, networks: [], unforwarded: [] }
  eligible = {
    usable: names,
    stable: names,
    interfaceStates: new Map(),
    serving: ServingNodes.of([...names].map((name) => [name, serving])),
  }
  elect()
})

thread.on('dead', ({ node, speakers }) => {
  const silence = { state: 'silent', cause: 'nodeGone', silentSince: 0, monitored: false } as const
  const nodes = [{ node: nodeName(node), ...silence }]
  toMain({ kind: 'deadNodes', dead: { nodes, aliveSpeakers: speakers - 1, allSpeakers: speakers } })
})

await thread.run()
