/** Events in which a node goes off: each connection that is lost with it must end at its client, and all others must survive. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { Connection } from '../../bench/open-connections-client.ts'
import { closeConnections, listConnections, openKinds } from '../../bench/open-connections-run.ts'
import { dependsOn, readPaths } from '../../support/lab/clients/connection-paths.ts'
import type { ConnectionPath } from '../../support/lab/clients/connection-paths.ts'
import { timeLimit } from '../../support/lab/timing/time-limit.ts'
import { until } from '../../support/lab/timing/until.ts'
import { forwardedToPods } from '../../support/lab/clients/vip.ts'
import { ecmp, hit } from './event-clients.ts'
import { lab, settled } from './harness.ts'

/** From the moment when the node is off. */
const LIMIT_MS = 10_000
/** Ends before Kubernetes notices the failure. */
const HANG_MS = 3 * LIMIT_MS
/** For each address and kind of client. The router and kube-proxy choose the nodes at random. */
const COUNT_EACH = 6

type Placed = Connection & ConnectionPath

/** Returns the number of connections by kind of client, address and path. */
function summarize(connections: readonly Placed[]): string[] {
  const groups = Map.groupBy(
    connections,
    (it) => `${it.kind} to ${it.host} through ${it.entryNode} to ${it.podNode} ${it.reason}`,
  )
  return [...groups].map(([group, { length }]) => `${group.trim()}: ${length}`).sort()
}

/** A pod that stops closes its connections. On a slow machine, keepalive gives up before the reset comes. */
const hasProperEnd = ({ reason, kind, podNode }: Placed, node: string): boolean =>
  reason === 'ECONNRESET' ||
  (reason === 'closed' && podNode === node) ||
  (reason === 'ETIMEDOUT' && kind === 'keepalive')

/**
 * Opens connections of all kinds, and calls `switchOff`, which returns the time at which the node went off. Boots the node afterwards.
 * `mayHang`: selects lost connections for which the manual promises no end.
 */
export async function assertLostConnectionsEnd(
  t: TestContext,
  node: string,
  switchOff: (lost: readonly Placed[]) => Promise<number>,
  mayHang: (connection: Placed) => boolean = () => false,
): Promise<void> {
  // Not the second network: the lab cuts only the first one.
  const ips = [...hit, ...ecmp.ips]
  const client = await openKinds(lab, ips, COUNT_EACH)
  const pathOf = await readPaths(lab)
  const place = (it: Connection): Placed => ({
    ...it,
    ...(pathOf(it) ?? assert.fail(`no node knows ${JSON.stringify(it)}`)),
  })
  const listLost = () =>
    listConnections(client)
      .map(place)
      .filter((it) => dependsOn(it, node) && !mayHang(it))
  const checkTime = timeLimit(t, `the last end of ${listLost().length} lost connections`, LIMIT_MS)
  const paths = summarize(listConnections(client).map(place)).join('\n')
  assert.notEqual(listLost().length, 0, `expected a connection that needs ${node}, got:\n${paths}`)
  const offAt = await switchOff(listLost())
  const haveEnded = () => listLost().every(({ reason }) => reason)
  // The assertion below names the connections that hang.
  await until('the ends', haveEnded, { timeoutMs: HANG_MS }).catch(() => undefined)
  const lost = listLost()
  await lab.boot(node)
  await settled()
  await ecmp.nextHops()
  for (const ip of ips) await forwardedToPods(lab, ip)
  const all = (await closeConnections(client)).each.map(place)
  for (const line of describeEnds(lost, offAt)) t.diagnostic(line)
  assert.deepEqual(
    {
      withoutReset: summarize(lost.filter((it) => !hasProperEnd(it, node))),
      endedEarly: summarize(
        lost.filter(({ podNode, endedAt = Infinity }) => podNode !== node && endedAt < offAt),
      ),
      othersBroken: summarize(all.filter((it) => it.reason && !dependsOn(it, node))),
    },
    { withoutReset: [], endedEarly: [], othersBroken: [] },
  )
  checkTime(lastEndMs(lost, offAt))
}

const lastEndMs = (lost: readonly Connection[], offAt: number): number =>
  Math.max(...lost.map(({ endedAt = offAt }) => endedAt - offAt))

/** Returns a line for each mode and kind of client, without the connections that their pod has closed. */
function describeEnds(lost: readonly Connection[], offAt: number): string[] {
  const groups = Map.groupBy(
    lost.filter(({ reason }) => reason !== 'closed'),
    ({ host, kind }) => `${ecmp.ips.includes(host) ? 'BGP' : 'layer 2'}, ${kind}`,
  )
  return [...groups]
    .map(([name, group]) => {
      const { length } = group.filter(({ reason }) => reason)
      return `${name}: ${length} of ${group.length} ended, within ${lastEndMs(group, offAt)} ms`
    })
    .sort()
}
