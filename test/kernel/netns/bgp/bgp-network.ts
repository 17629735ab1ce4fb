/**
 * Hosts on one switch, each in its own network namespace: routers (test/support/lab/network/routers.ts) and speakers, of which
 * only the BGP thread runs, as a thread of the test.
 */
import assert from 'node:assert/strict'
import { closeSync, openSync } from 'node:fs'
import koffi from 'koffi'
import type {
  BgpToMain,
  PeerSettings,
  Route,
  SessionStatus,
  SessionView,
} from '../../../../src/speaker/messages/bgp-messages.ts'
import type { PeerRoutes } from '../../../../src/core/bgp/route-table.ts'
import { findChanges, toRouteTable } from '../../../fakes/bgp-routes.ts'
import { startBgpThread } from '../../../../src/speaker/messages/bgp-thread.ts'
import type { BgpThread } from '../../../../src/speaker/messages/bgp-thread.ts'
import { ip } from '../../../fakes/segment.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { addNetworkNamespace } from '../../../support/lab/network/network-namespace.ts'

const PREFIX = `bwb-${process.pid}`
const SWITCH = `${PREFIX}-switch`
export const netnsOf = (host: string): string => `${PREFIX}-${host}`

/** Addresses of the host with this number, in the networks of docs/bgp.md. */
export const ipv4Of = (number: number): string => `172.18.0.${number}`
export const ipv6Of = (number: number): string => `fd00:18::${number}`

/** Creates the switch and its hosts, by number. */
export async function createHosts(hosts: Readonly<Record<string, number>>): Promise<void> {
  await addNetworkNamespace(SWITCH)
  const ip = (netns: string, ...commands: string[]) =>
    must(['ip', '-n', netns, '-batch', '-'], { input: commands.join('\n') })
  await ip(SWITCH, 'link add br0 type bridge', 'link set br0 up')
  for (const [host, number] of Object.entries(hosts)) {
    const netns = netnsOf(host)
    await addNetworkNamespace(netns)
    const port = `port${number}`
    await ip(
      SWITCH,
      `link add ${port} type veth peer name eth0 netns ${netns}`,
      `link set ${port} master br0 up`,
    )
    await ip(
      netns,
      'link set lo up',
      `addr add ${ipv4Of(number)}/16 dev eth0`,
      `addr add ${ipv6Of(number)}/64 dev eth0 nodad`,
      'link set eth0 up',
    )
  }
  // The kernel adds the route to an own IPv6 address a moment later. Until then, packets to it are lost.
  for (const [host, number] of Object.entries(hosts)) {
    await until(`the IPv6 address of ${host}`, async () => {
      return (await ip(netnsOf(host), `route get ${ipv6Of(number)}`)).startsWith('local ')
    })
  }
}

/** Disconnects the host with this number from the switch, or connects it again; its own interface stays up. */
export const setPort = (number: number, state: 'down' | 'up'): Promise<string> =>
  must(['ip', '-n', SWITCH, 'link', 'set', `port${number}`, state])

export async function removeHosts(): Promise<void> {
  const { stdout } = await run(['ip', 'netns', 'list'])
  for (const [name] of stdout.matchAll(new RegExp(`^${PREFIX}-\\S+`, 'gm'))) {
    await run(['ip', 'netns', 'del', name])
  }
}

const setns = koffi.load(null).func('int setns(int fd, int type)') as (
  fd: number,
  type: number,
) => number

/** Calls `work` in another network namespace: threads and sockets that it creates stay there. */
export function inNetns<T>(netns: string, work: () => T): T {
  const enter = (path: string) => {
    const fd = openSync(path, 'r')
    assert.equal(setns(fd, 0), 0)
    closeSync(fd)
  }
  const own = openSync('/proc/thread-self/ns/net', 'r')
  enter(`/var/run/netns/${netns}`)
  try {
    return work()
  } finally {
    assert.equal(setns(own, 0), 0)
    closeSync(own)
  }
}

/** eBGP with the AS numbers of docs/bgp.md, both families, the default hold time. */
export const peerSettings = (
  name: string,
  address: string,
  settings: Partial<PeerSettings> = {},
): PeerSettings => ({
  name,
  address: ip(address),
  port: 179,
  localAsn: 65001,
  peerAsn: 65000,
  holdTimeMs: 90_000,
  ttlSecurity: false,
  families: [4, 6],
  ...settings,
})

/** The BGP thread of a node. */
export class BgpSpeaker {
  readonly messages: BgpToMain[] = []
  readonly #host: string
  readonly #thread: BgpThread
  #routes: PeerRoutes = new Map()
  #isTerminated = false

  constructor(host: string) {
    this.#host = host
    this.#thread = inNetns(netnsOf(host), () =>
      startBgpThread({ node: host }, (message) => this.messages.push(message)),
    )
    // Not caught: a thread that exits ends the test.
    void this.#thread.exited.catch((error: unknown) => {
      if (!this.#isTerminated) throw error
    })
  }

  setPeers(...peers: readonly PeerSettings[]): void {
    this.#thread.send({ kind: 'peers', peers })
  }

  /** Announces these routes to every peer of that name. */
  announce(peers: readonly string[], ...routes: readonly Route[]): void {
    const table = toRouteTable(routes)
    const changes = new Map(peers.map((peer) => [peer, findChanges(this.#routes.get(peer), table)]))
    this.#routes = new Map(peers.map((peer) => [peer, table]))
    this.#thread.send({ kind: 'routes', routes: changes })
  }

  session(peer: string): SessionStatus | undefined {
    const last = this.#read().findLast((message) => message.kind === 'sessions')
    const sessions = last?.kind === 'sessions' ? last.sessions : []
    return reading(`sessions of ${this.#host}`, sessions).find((it) => it.peer === peer)
  }

  async established(...peers: readonly string[]): Promise<void> {
    for (const peer of peers) {
      await until(`the session with ${peer}`, () => this.session(peer)?.state === 'established', {
        everyMs: 10,
      })
    }
  }

  async view(peer: string): Promise<SessionView> {
    const before = this.messages.length
    this.#thread.send({ kind: 'view' })
    const answer = await this.#next('view', before)
    const view = answer.sessions.find((it) => it.peer === peer)
    return (
      reading(`view of ${this.#host} on ${peer}`, view) ?? assert.fail(`no session with ${peer}`)
    )
  }

  /** `isReplaced`: routers with graceful restart keep the routes. */
  async stop({ isReplaced = false } = {}): Promise<void> {
    const before = this.messages.length
    this.#thread.send({ kind: 'stop', timeoutMs: 5000, isReplaced })
    await this.#next('stopped', before)
  }

  terminate(): Promise<void> {
    this.#isTerminated = true
    return this.#thread.terminate()
  }

  /** Returns the messages, and records the log among them. */
  #read(): readonly BgpToMain[] {
    reading(
      `log of ${this.#host}`,
      this.messages.filter(({ kind }) => kind === 'log'),
    )
    return this.messages
  }

  #next<K extends BgpToMain['kind']>(
    kind: K,
    from: number,
  ): Promise<Extract<BgpToMain, { kind: K }>> {
    const isWanted = (message: BgpToMain): message is Extract<BgpToMain, { kind: K }> =>
      message.kind === kind
    return until(`message ${kind}`, () => this.#read().slice(from).find(isWanted), { everyMs: 5 })
  }
}
