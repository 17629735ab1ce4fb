/** A stall of the owner that is as short as the machine allows, and yet shows the new owner packets of all open connections. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { closeConnections, openConnections } from '../../bench/open-connections-run.ts'
import { killIfExists } from '../../../tools/host/processes.ts'
import { allStable, debugView } from './bellwether.ts'
import { cgroupFolders, findCgroupProcesses } from './cgroups.ts'
import type { Lab } from './lab.ts'
import { contention } from './lateness.ts'
import { stopped } from './stopped.ts'
import { until } from './until.ts'
import { neighbor } from './vip.ts'

/** A longer silence may reset connections (docs/open-connections.md). */
const MAX_STALL_MS = 4000
const CONNECTIONS = 50
const OFTEN = { everyMs: 20 }

/**
 * `node`: the owner of all these addresses. `isFrozen`: its pods stop too, as in a snapshot of a virtual machine. Skips the test if
 * connections broke in a stall that a slow machine has made too long.
 */
export async function assertSurvivesStall(
  t: TestContext,
  lab: Lab,
  node: string,
  ips: readonly string[],
  { isFrozen = false, intervalMs = 20 } = {},
): Promise<void> {
  const client = await openConnections(lab, ips, intervalMs, CONNECTIONS)
  const pid = client.pid ?? assert.fail('the client did not start')
  const nextHops = () => Promise.all(ips.map((ip) => neighbor(lab, ip)))
  assert.deepEqual(new Set(await nextHops()), new Set([node]))
  const pods = isFrozen ? [...findCgroupProcesses(cgroupFolders(lab.prefix, node))] : []
  // The client sends only after the move. TCP would repeat an earlier packet ever more slowly.
  lab.pause(pid)
  await stopped(pid)
  const startedAt = performance.now()
  try {
    await lab.disablePort(node)
    for (const it of pods) killIfExists(it, 'SIGSTOP')
    const hasMoved = async () => (await nextHops()).every((it) => it !== undefined && it !== node)
    await until('the addresses to move', hasMoved, OFTEN)
    lab.resume(pid)
    await until('a connection to lose a packet', () => hasLostPacket(lab), OFTEN)
  } finally {
    for (const it of [pid, ...pods]) killIfExists(it, 'SIGCONT')
    await lab.heal(node)
  }
  const stallMs = Math.round(performance.now() - startedAt)
  // Speakers that wait for a processor notice the end of the stall late.
  const late = contention(Infinity)
  await aliveAgain(lab, node)
  const lateMs = Math.round(late())
  // Includes the return of the addresses.
  await allStable(lab)
  const { broken } = await closeConnections(client)
  const text = `stall of ${stallMs} ms, machine late by ${lateMs} ms`
  t.diagnostic(text)
  if (Object.keys(broken).length > 0 && stallMs + lateMs > MAX_STALL_MS) t.skip(text)
  else assert.deepEqual(broken, {})
}

/** Returns whether one of the client's 50 connections repeats a packet, or is gone. */
async function hasLostPacket(lab: Lab): Promise<boolean> {
  const list = ['ss', '-Htno', 'state', 'established', 'dport = :80']
  const { stdout } = await lab.exec('client', list)
  // The last number counts the retransmissions.
  return /timer:\(on,[^,]*,[1-9]/.test(stdout) || stdout.trim().split('\n').length < CONNECTIONS
}

const aliveAgain = (lab: Lab, node: string) =>
  until(`all speakers to see ${node} alive`, async () => {
    const views = await Promise.all(lab.nodes.map((it) => debugView(lab, it)))
    return views.every(({ gossip }) =>
      gossip?.members.some(({ name, state }) => name === node && state === 'alive'),
    )
  })
