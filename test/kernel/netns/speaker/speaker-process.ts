/**
 * Runs a complete speaker with an API server in memory that has two Services, `nginx` and `dual`: for tests
 * in a network namespace (speaker-under-test.ts). Takes the flags of a speaker. Writes one JSON object per
 * line: `ready`, each recorded event, and all ServiceL2Statuses when one changes. The variable BGP_PEERS can list the
 * addresses of routers, and POD_NODE can name another node for the pods.
 */
import { systemClock } from '../../../../src/adapters/process/clock.ts'
import { healthRoutes } from '../../../../src/adapters/http/health-routes.ts'
import { systemHost } from '../../../../src/adapters/host.ts'
import { EventRecorder } from '../../../../src/adapters/kubernetes/event-recorder.ts'
import { serveNodeHealth } from '../../../../src/adapters/http/health-server.ts'
import { optionsOrExit } from '../../../../src/adapters/program-flags.ts'
import * as kinds from '../../../../src/ports/resources.ts'
import { readKeys } from '../../../../src/speaker/config/gossip-keys.ts'
import { parseSpeakerOptions } from '../../../../src/speaker/config/options.ts'
import { runSpeaker } from '../../../../src/speaker/run.ts'
import { startBgpThread } from '../../../../src/speaker/messages/bgp-thread.ts'
import { startThreads } from '../../../../src/speaker/messages/start-threads.ts'
import { MemoryLog } from '../../../fakes/memory-log.ts'
import { FakeCluster } from '../../../fakes/cluster.ts'
import { until } from '../../../support/lab/timing/until.ts'

const write = (line: object) => void process.stdout.write(`${JSON.stringify(line)}\n`)

const options = optionsOrExit(parseSpeakerOptions(process.argv.slice(2), process.env))
const { namespace, node, pod, bindAddress, secretDirectory } = options
const cluster = new FakeCluster()
const SERVICES = { nginx: ['10.89.0.64'], dual: ['10.89.0.65', 'fd89::41'] }
/** Only an address that is assigned while the speaker runs can be left to a host that was first. */
const assignsLate = options.announce.conflict === 'yield'
const withAddresses = (ips: readonly string[]) => ({
  status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } },
})
for (const [resource, metadata, rest] of [
  [kinds.NODES, { name: node }, {}],
  [
    kinds.PODS,
    { namespace, name: pod },
    { spec: { nodeName: node }, status: { podIP: bindAddress } },
  ],
  [
    kinds.IP_ADDRESS_POOLS,
    { namespace, name: 'pool' },
    { spec: { addresses: ['10.89.0.64/28', 'fd89::40/124'] } },
  ],
  [kinds.L2_ADVERTISEMENTS, { namespace, name: 'ad' }, { spec: {} }],
] as const) {
  await cluster.create(resource, { metadata, ...rest })
}
for (const [name, ips] of Object.entries(SERVICES)) {
  await cluster.create(kinds.SERVICES, {
    metadata: { namespace: 'default', name, uid: `u-${name}` },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }], clusterIPs: ['10.96.0.1'] },
    ...(!assignsLate && withAddresses(ips)),
  })
  const labels = { 'kubernetes.io/service-name': name }
  for (const addressType of ['IPv4', 'IPv6']) {
    await cluster.create(kinds.ENDPOINT_SLICES, {
      metadata: { namespace: 'default', name: `${name}-${addressType.toLowerCase()}`, labels },
      addressType,
      endpoints: [{ nodeName: process.env['POD_NODE'] ?? node, conditions: { ready: true } }],
    })
  }
}
for (const [i, peerAddress] of process.env['BGP_PEERS']?.split(',').entries() ?? []) {
  const metadata = { namespace, name: `router-${i}` }
  const spec = { myASN: 65001, peerASN: 65000, peerAddress }
  await cluster.create(kinds.BGP_PEERS, { metadata, spec })
  await cluster.create(kinds.BGP_ADVERTISEMENTS, { metadata, spec: { peers: [metadata.name] } })
}
const never = new AbortController().signal
cluster.watch(
  kinds.EVENTS,
  {},
  (change) => {
    if (change.kind !== 'upsert') return
    const { involvedObject, type, reason, message } = change.object
    write({ event: { involvedObject, type, reason, message } })
  },
  never,
)
cluster.watch(
  kinds.SERVICE_L2_STATUSES,
  {},
  (_, { objects }) =>
    write({ statuses: [...objects.values()].flatMap(({ status }) => status ?? []) }),
  never,
)

const log = new MemoryLog()
const threads = await startThreads({ ...options, ...readKeys(secretDirectory) })
const recorder = new EventRecorder({
  cluster,
  clock: systemClock,
  log,
  component: 'metallb-speaker',
  host: node,
})
const stop = new AbortController()
process.on('SIGTERM', () => stop.abort())
const clientWithTimeout = () => cluster
const common = { cluster, clientWithTimeout, clock: systemClock, log, recorder }
const deps = { ...common, host: systemHost, threads, startBgpThread, options }
const speaker = runSpeaker(
  { ...deps, setMulticastGroups: () => undefined, restart: () => stop.abort() },
  stop.signal,
)
const routes = { ...healthRoutes(() => speaker.notReady()), ...speaker.routes }
await serveNodeHealth({ port: options.healthPort, routes })
if (assignsLate) {
  await until('the speaker to be ready', () => !speaker.notReady()?.length)
  for (const [name, ips] of Object.entries(SERVICES)) {
    await cluster.patch(kinds.SERVICES, { namespace: 'default', name }, withAddresses(ips), {
      subresource: 'status',
    })
  }
}
write({ ready: true })
await speaker.done
process.exit()
