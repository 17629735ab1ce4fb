/**
 * Runs only the BGP thread of a speaker and announces routes to all peers. When they have them, prints the memory
 * of the process before the start of the thread and now, as `{"beforeMiB": …, "afterMiB": …}`.
 *
 *   node bgp-process.ts COUNT ADDRESS…
 */
import { startBgpThread } from '../../src/speaker/messages/bgp-thread.ts'
import { toRouteTable } from '../fakes/bgp-routes.ts'
import { benchRoutes, benchPeer } from './bgp-routes.ts'

/** Garbage of the start is collected until then. */
const SETTLE_MS = 3000

const [count = '', ...addresses] = process.argv.slice(2)
const peers = addresses.map(benchPeer)
const routes = toRouteTable(benchRoutes(Number(count)))

const memoryMiB = (): number => process.memoryUsage.rss() / 2 ** 20
const beforeMiB = memoryMiB()
const requestView = () => thread.send({ kind: 'view' })

const thread = startBgpThread({ node: 'bench' }, (message) => {
  if (message.kind !== 'view') return
  const isComplete = message.sessions.every((it) => it.advertisedPrefixes === routes.size)
  if (!isComplete) return void setTimeout(requestView, 200)
  setTimeout(() => {
    console.log(JSON.stringify({ beforeMiB, afterMiB: memoryMiB() }))
    process.exit()
  }, SETTLE_MS)
})
thread.send({ kind: 'routes', routes: new Map(peers.map(({ name }) => [name, routes])) })
thread.send({ kind: 'peers', peers })
requestView()
