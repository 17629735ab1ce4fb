/** The main thread of a speaker. Packet thread, BGP thread and connection filter only acknowledge. */
import { serialize } from 'node:v8'
import { ACCEPTED, NO_FAILURES, WITHOUT_CONNECTIONS } from '../../../fakes/forwarding-state.ts'
import { EventRecorder } from '../../../../src/adapters/kubernetes/event-recorder.ts'
import type { Host } from '../../../../src/adapters/host.ts'
import { parseSpeakerOptions } from '../../../../src/speaker/config/options.ts'
import { speakerRoutes } from '../../../../src/speaker/diagnostics/routes.ts'
import { MessageHandler } from '../../../../src/speaker/message-handler.ts'
import { connectGossip } from '../../../../src/speaker/messages/start-threads.ts'
import { newReportRate } from '../../../../src/speaker/report-rate.ts'
import { startMainThread } from '../../../../src/speaker/start-main-thread.ts'
import { ip } from '../../../fakes/segment.ts'
import { NAMESPACE } from '../../../simulation/product/world/objects.ts'
import { log } from '../log.ts'
import { SELF, nodeAddress } from '../nodes.ts'
import { cluster } from './api-client.ts'
import { thread } from './metered-thread.ts'

const ENDLESS = { exited: new Promise<never>(() => undefined), terminate: () => Promise.resolve() }

const { clock } = thread

function start(): void {
  const parsed = parseSpeakerOptions([], {
    METALLB_NAMESPACE: NAMESPACE,
    METALLB_NODE_NAME: SELF,
    METALLB_POD_NAME: `speaker-${SELF}`,
    METALLB_HOST: nodeAddress(0),
    METALLB_ML_BIND_ADDR: nodeAddress(0),
    METALLB_ML_LABELS: 'app=metallb,component=speaker',
    BELLWETHER_CONNECTION_FILTER: 'simulated',
    BELLWETHER_CONNECTION_FORWARDING: 'true',
  })
  if (!parsed.ok) throw new Error(parsed.problems.join())
  // The sender's part of the copy.
  const send = (message: unknown) => void serialize(message)
  const gossip = connectGossip({
    send: (message) => thread.send('toGossip', message),
    onMessage: (receive) => thread.on('toMain', receive),
  })
  const source = { component: 'metallb-speaker', host: SELF } as const
  const deps = {
    cluster,
    clientWithTimeout: () => cluster,
    clock,
    log,
    host: openHost(),
    threads: {
      ...gossip,
      toPacket: send,
      onPacket: () => undefined,
      ownershipLease: { holds: true },
      ...ENDLESS,
    },
    startBgpThread: () => ({ send, ...ENDLESS }),
    options: parsed.options,
    recorder: new EventRecorder({ cluster, clock, log, ...source, rate: newReportRate() }),
    setMulticastGroups: () => undefined,
    restart: () => undefined,
  }
  const main = startMainThread({ ...deps, signal: new AbortController().signal })
  const { metrics, gossipView, packetCounters, currentOwners } = new MessageHandler(deps, main)
  const threads = { metrics, gossipView, packetCounters, currentOwners }
  const routes = speakerRoutes({ ...main, ...threads, node: SELF, notReady: () => [] })
  thread.on('get', (path) => void routes[path]())
  main.changes.emit('interfaces', ['eth0'])
}

function openHost(): Host {
  const answer = <T>(result: T) =>
    new Promise<T>((resolve) => clock.after(20, () => resolve(result)))
  const put = async (body: object) => void (await answer(JSON.stringify(body)))
  const subnet = {
    family: 4,
    first: ip('10.0.0.0').value,
    last: ip('10.7.255.255').value,
  } as const
  return {
    connectionFilter: () => ({
      setTable: (table) => put(table).then(() => ACCEPTED),
      changeRoutes: (changes) => put(changes).then(() => ACCEPTED),
      fetchCounters: () => answer(NO_FAILURES),
      setOwnAddresses: put,
      removeTable: () => put({}),
      fetchRoutes: () => answer({ previous: {}, buckets: {}, senders: {} }),
      testNodes: (reached) => answer({ reached, dropped: [] }),
      setAddresses: () => answer(0),
      ...WITHOUT_CONNECTIONS,
    }),
    fetchProxyMode: () => answer({ mode: 'nftables' }),
    probeTcpPort: () => answer('open'),
    listInterfaceAddresses: () => [{ name: 'eth0', address: ip(nodeAddress(0)), subnet }],
    openSynSocket: () => undefined,
    sendAcks: () => 0,
    uptimeS: () => Infinity,
    readFile: (file) =>
      file === '/proc/net/if_inet6'
        ? `${ip('2001:db8:1::1').value.toString(16)} 02 40 00 00 eth0`
        : '',
  }
}

await thread.run(start)
