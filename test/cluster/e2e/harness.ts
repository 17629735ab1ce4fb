/**
 * Harness of the end-to-end tests: a cluster with Bellwether for each test file, and a fixture of the file: pool,
 * advertisement, backends. Files run one after another on the same cluster and installation.
 */
import { delimiter, dirname } from 'node:path'
import { after, before } from 'node:test'
import type { TestContext } from 'node:test'
import { HOME_NODE } from '../../../src/core/config/annotations.ts'
import type { KubeObject } from '../../../src/ports/cluster.ts'
import {
  NAMESPACE,
  allStable,
  debugView as debugViewOf,
  install,
  installFull as installFullOn,
  installSteady as installSteadyOn,
  poolYaml,
  speakersReady,
} from '../../support/lab/product/bellwether.ts'
import type { DebugView } from '../../support/lab/product/bellwether.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import { podsRestored } from '../../support/lab/product/dead-nodes.ts'
import { commandsBelow } from '../../support/lab/product/documented.ts'
import { notReady } from '../../support/lab/cluster/not-ready.ts'
import { runPluginOn } from '../../support/lab/product/plugin.ts'
import { must } from '../../../tools/host/processes.ts'
import { externalIp, serviceObject } from '../../support/lab/product/services.ts'
import type { ServiceOptions } from '../../support/lab/product/services.ts'
import { repeatIfStarved } from '../../support/lab/timing/starved-speakers.ts'
import { testLab } from '../../support/lab/test-labs.ts'
import { until } from '../../support/lab/timing/until.ts'
import { arpResponders } from '../../support/lab/clients/vip.ts'

/** test/run.ts starts it, checks that this file leaves it as it was, and takes it down. */
export const lab = testLab()

/** Hold-down of returning speakers. The default of 30 s would make every test wait. */
export const PREEMPT_DELAY_S = 6

/** The manifest that the README installs. */
export const installFull = (): Promise<void> => installFullOn(lab, PREEMPT_DELAY_S)

/** Without connection forwarding and `--dead-nodes`. */
export const installPlain = (): Promise<void> => install(lab, PREEMPT_DELAY_S)

/** The same with the fast failure detection. */
export const installSteady = (): Promise<void> => installSteadyOn(lab, PREEMPT_DELAY_S)

/** Removes the installation of earlier files, with its CRDs. */
export async function uninstall(): Promise<void> {
  const objects = ['-f', 'manifests/bellwether-full.yaml', '--ignore-not-found']
  // The wait of kubectl checks only five objects a second, even those that are gone.
  await lab.kubectl('delete', ...objects, '--wait=false')
  const isGone = async () => (await lab.kubectl('get', ...objects, '-o', 'name')) === ''
  await until('the installation to be gone', isGone, { timeoutMs: 300_000, everyMs: 500 })
}

/** Waits until the cluster has recovered from all faults. */
export async function settled(): Promise<void> {
  await speakersReady(lab)
  await podsRestored(lab)
  await allStable(lab)
}

/**
 * Runs an event on a settled cluster. For each test that expects no lost connection, or no move: see `repeatIfStarved`.
 */
export const stage = (t: TestContext, event: () => Promise<void>, pausedByTest?: string) =>
  repeatIfStarved(t, lab, event, { settle: settled, pausedByTest })

/** For objects that no test is about: the validation doubles the processor time of kubectl. */
const apply = (manifest: string | object) => lab.apply(manifest, '--validate=false')

export interface Fixture {
  /** Namespace of the Services and backends. */
  readonly namespace: string
  /** Creates a LoadBalancer Service on the fixture's backends. */
  createService(name: string, options?: ServiceOptions): Promise<void>
  /** `createService`, then its first address. */
  expose(name: string, options?: ServiceOptions): Promise<string>
  /** Waits until the stored home node of a Service announces this address, and returns it. Its first owner may be another one. */
  home(name: string, ip: string): Promise<string>
  /** `namespace/name`. */
  key(name: string): string
  /** Declares a hook that runs when the fixture is ready, so that each test also runs alone. */
  before(work: () => Promise<unknown>): void
}

/**
 * Declares hooks that set up and remove a pool of these addresses. `replicas`: nginx pods behind every Service; with
 * 0, Services have no endpoints. `setUp`: installs Bellwether; the namespace exists already. Hooks of a file run at the
 * same time, so it cannot be another hook.
 */
export function fixture(
  name: string,
  addresses: readonly string[],
  replicas = 3,
  setUp = installFull,
): Fixture {
  const namespace = `e2e-${name}`
  const create = async () => {
    await lab.up()
    // The client must not know the owners that these addresses had in an earlier run.
    await lab.exec('client', 'ip neighbor flush all')
    // On a kept lab, Kubernetes may still be deleting the one of that run.
    await lab.kubectl('delete', 'namespace', namespace, '--ignore-not-found')
    await apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    const backends = replicas > 0 && startBackends(namespace, replicas)
    await setUp()
    await apply(poolYaml(namespace, addresses))
    await Promise.all([allStable(lab), backends])
  }
  let created: Promise<void> | undefined
  const ready = () => (created ??= create())
  before(ready)
  after(async () => {
    // Probes of a failed test still run, and this process would wait for them.
    await lab.stopSpawned()
    const remove = (...objects: string[]) => lab.kubectl('delete', ...objects, '--ignore-not-found')
    await remove('services', '--all', '-n', namespace)
    await Promise.all([
      remove('namespace', namespace, '--wait=false'),
      remove('-n', NAMESPACE, `l2advertisement/${namespace}`, `ipaddresspool/${namespace}`),
    ])
  })
  const createService = async (service: string, options: ServiceOptions = {}) => {
    await lab.apply(serviceObject(namespace, service, options))
  }
  return {
    namespace,
    key: (service) => `${namespace}/${service}`,
    before: (work) => before(() => ready().then(work)),
    home: (service, ip) =>
      until(`${ip} to be on its home node`, async () => {
        const path = `/api/v1/namespaces/${namespace}/services/${service}`
        const home = (await lab.get<KubeObject>(path)).metadata.annotations?.[HOME_NODE]
        return (await arpResponders(lab, ip)).join() === home && home
      }),
    createService,
    async expose(service, options) {
      await createService(service, options)
      return externalIp(lab, `${namespace}/${service}`)
    },
  }
}

/** Returns `/debug/view` of the speaker on a node. */
export const debugView = (node: string): Promise<DebugView> => debugViewOf(lab, node)

/** Runs `kubectl … -o json` and parses its output. */
export const getJson = async <T>(...args: string[]): Promise<T> =>
  JSON.parse(await lab.kubectl(...args, '-o', 'json')) as T

/** Runs `kubectl bellwether …` as the administrator. */
export const plugin = (...argv: string[]) => runPluginOn(lab, ...argv)

/** The commands of the manual wait without an end until a pod is ready. */
const DOCUMENTED_MS = 300_000

/**
 * Runs the commands below a heading of a document, in the folder with the files that they use. Returns their
 * output.
 */
export async function runDocumented(
  page: string,
  heading: string,
  folder: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const { kubectl } = await binaries()
  const path = `${dirname(kubectl)}${delimiter}${process.env['PATH'] ?? ''}`
  try {
    return await must(['sh', '-eu', '-c', commandsBelow(page, heading)], {
      cwd: folder,
      env: { ...env, PATH: path, KUBECONFIG: lab.kubeconfig },
      timeoutMs: DOCUMENTED_MS,
    })
  } catch (error) {
    throw new Error(`${page}, ${heading}: ${String(error)}\n${await notReady(lab)}`)
  }
}

const START_NGINX = [
  // By default, nginx closes a connection after 1,000 requests: on a slow machine, before a test of open connections ends.
  `echo 'keepalive_requests 1000000000;' > /etc/nginx/conf.d/requests.conf`,
  // The official image listens on IPv6 only after its entrypoint has run. The stand-in has none.
  `exec $(ls /docker-entrypoint.sh 2>/dev/null) nginx -g 'daemon off;'`,
].join(' && ')

/** Starts nginx behind every Service of the namespace, one pod on each node first. */
export async function startBackends(namespace: string, replicas: number): Promise<void> {
  const container = {
    name: 'nginx',
    image: 'nginx:1.27',
    command: ['sh', '-c', START_NGINX],
    ports: [{ containerPort: 80 }],
  }
  await apply({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name: 'backend' },
    spec: {
      replicas,
      selector: { matchLabels: { app: 'backend' } },
      template: {
        metadata: { labels: { app: 'backend' } },
        spec: {
          containers: [container],
          terminationGracePeriodSeconds: 0,
          topologySpreadConstraints: [
            {
              maxSkew: 1,
              topologyKey: 'kubernetes.io/hostname',
              whenUnsatisfiable: 'DoNotSchedule',
              labelSelector: { matchLabels: { app: 'backend' } },
            },
          ],
        },
      },
    },
  })
  await lab.kubectl('-n', namespace, 'rollout', 'status', 'deployment/backend', '--timeout=240s')
}
