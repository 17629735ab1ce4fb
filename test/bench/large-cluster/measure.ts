/** Runs a controller and a speaker through the situations of a large cluster, and prints the rows of the table as JSON. */
import { EXCLUDE_LABEL } from '../../../src/core/election/candidates/eligibility.ts'
import { withParsed } from '../../../src/ports/cluster.ts'
import type { KubeObject } from '../../../src/ports/cluster.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { FakeCluster } from '../../fakes/cluster.ts'
import { addressesOf } from '../../simulation/product/invariants/observation.ts'
import { startClient } from './api-server.ts'
import { MeteredLoop } from './metered-loop.ts'
import type { Thread, ThreadName, Usage } from './metered-loop.ts'
import { nodeName } from './nodes.ts'
import { ClusterObjects } from './objects.ts'
import { MeteredSpeaker } from './speaker.ts'

export interface Measurement {
  /** Processor time of the controller until all Services have their addresses. */
  readonly assignedMs: number
  readonly situations: readonly (readonly [title: string, Record<ThreadName, Usage>])[]
  readonly speaker: string
}

/** Before and after the other speakers report their addresses. */
const SETTLE_MS = 10_000
const MAX_ASSIGN_MS = 120_000

const [nodeCount = 0, serviceCount = 0] = process.argv.slice(2).map(Number)
const loop = new MeteredLoop()
const server = new FakeCluster()
const objects = new ClusterObjects(server)
let members = Array.from({ length: nodeCount }, (_, i) => i)
const situations: Measurement['situations'][number][] = []
let controller: Thread | undefined
let speaker: MeteredSpeaker | undefined

/** The new one takes the Lease of the one before. */
async function replaceController(identity: string): Promise<void> {
  const before = controller
  before?.on('done', () => before.stop())
  before?.send('stop', undefined)
  controller = await startClient(loop, 'controller', server)
  controller.send('startController', { identity, options: { openelb: true } })
}

async function replaceSpeaker(): Promise<void> {
  speaker?.stop()
  speaker = await MeteredSpeaker.start(loop, server, members)
}

async function measure(title: string, change: () => unknown): Promise<void> {
  loop.resetUsage()
  await change()
  await loop.advance(SETTLE_MS)
  if (speaker) await objects.reportOwners(speaker.otherOwners)
  await loop.advance(SETTLE_MS)
  situations.push([title, loop.usage])
  server.calls.length = 0
}

const label = (node: number, labels: object) =>
  server.patch(kinds.NODES, { name: nodeName(node) }, { metadata: { labels } })

await objects.create(nodeCount, serviceCount)
const assigned = new Set<string>()
const noteAssigned = withParsed(
  (object: KubeObject) => addressesOf(object).length > 0,
  (key, hasAddress) => (hasAddress ? assigned.add(key) : assigned.delete(key)),
)
server.watch(kinds.SERVICES, {}, noteAssigned, new AbortController().signal)

let assignedMs = 0
await measure('start, all Services wait', async () => {
  await replaceController('first')
  await replaceSpeaker()
  await loop.advance(MAX_ASSIGN_MS, () => assigned.size === serviceCount)
  if (assigned.size < serviceCount) throw new Error(`only ${assigned.size} Services are assigned`)
  assignedMs = loop.usage.controller.totalMs
})
await measure('new leader and new speaker', async () => {
  await replaceController('second')
  await replaceSpeaker()
})
await measure('view and metrics are read', async () => {
  speaker?.main.send('get', '/debug/view')
  await loop.advance(5000)
  speaker?.main.send('get', '/metrics')
})
await measure('a node joins', async () => {
  await objects.addNode(nodeCount)
  await loop.advance(1000)
  speaker?.gossip.send('members', (members = [...members, nodeCount]))
})
await measure('a node dies', async () => {
  speaker?.gossip.send('dead', { node: 3, speakers: members.length })
  speaker?.gossip.send('members', (members = members.filter((it) => it !== 3)))
  await loop.advance(1000)
  await objects.failNode(3)
})
await measure('labels of nodes change', async () => {
  await label(4, { zone: 'zone-0' })
  await loop.advance(5000)
  await label(5, { [EXCLUDE_LABEL]: '' })
})
await measure('a pool changes', () =>
  objects.write(kinds.IP_ADDRESS_POOLS, 'main', {
    spec: { addresses: ['10.1.0.0/16', '10.7.0.0/16'] },
  }),
)
await measure('the IPv6 prefix changes', async () => {
  speaker?.main.send('prefix', 2)
  for (const node of [...members, 3]) await objects.reportPrefix(node, 2)
  // Until the prefix of the dead node no longer counts.
  await loop.advance(60_000)
})
await measure('an advertisement changes', () =>
  objects.write(kinds.L2_ADVERTISEMENTS, 'usual', {
    spec: {
      nodeSelectors: [{ matchLabels: { zone: 'zone-0' } }, { matchLabels: { zone: 'zone-1' } }],
    },
  }),
)
await measure('all kinds are listed again', () => {
  controller?.send('relist', undefined)
  speaker?.main.send('relist', undefined)
})

loop.resetUsage()
const result: Measurement = { assignedMs, situations, speaker: (await speaker?.describe()) ?? '' }
console.log(JSON.stringify(result))
process.exit()
