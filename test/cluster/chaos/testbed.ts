/** A lab with Bellwether, a router and a client, which one case after another uses. */
import { readFileSync } from 'node:fs'
import { ifFound } from '../../../src/ports/cluster.ts'
import type { RequestClient, Resource } from '../../../src/ports/cluster.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { membersStable, ready } from '../../support/lab/product/bellwether.ts'
import type { Lab } from '../../support/lab/lab.ts'
import { ensureRawSocket } from '../../support/lab/software/raw-socket.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import { NAMESPACE, USER_NAMESPACES } from '../../simulation/product/world/objects.ts'
import type { Case } from '../../simulation/product/run.ts'
import { connectToApi } from './api.ts'
import { Backends } from './backends.ts'
import { startClient } from './client.ts'
import type { Client } from './client.ts'
import { isReady, listPods } from './containers.ts'
import type { ProcessState } from './containers.ts'
import { Gateway } from './gateway.ts'
import { Journal } from './journal.ts'
import { addNetworks, nameNodes } from './network.ts'

const LIMIT = { timeoutMs: 300_000, everyMs: 1000 }
const OPENELB = new URL('../../../manifests/openelb/openelb.yaml', import.meta.url)

/** In the order in which they are deleted. */
const CONFIGURATION = [
  kinds.EIPS,
  kinds.BGP_ADVERTISEMENTS,
  kinds.BGP_PEERS,
  kinds.L2_ADVERTISEMENTS,
  kinds.IP_ADDRESS_POOLS,
]

export interface Testbed {
  readonly lab: Lab
  readonly api: RequestClient
  readonly client: Client
  readonly gateway: Gateway
  readonly backends: Backends
  readonly journal: Journal
  /** Of the nodes, by MAC and by address. */
  readonly names: ReadonlyMap<string, string>
  readonly hasFilter: boolean
  /** Each process when it was first seen at rest, by its ID. */
  readonly firstSeen: Map<string, ProcessState>
}

/** `manifest`: its text. `undo`: gets what must be stopped beside the lab. */
export async function startTestbed(
  lab: Lab,
  manifest: string,
  undo: (() => unknown)[],
): Promise<Testbed> {
  await ensureRawSocket()
  await lab.up()
  await addNetworks(lab)
  const names = await nameNodes(lab)
  const [gateway, journal] = [new Gateway(lab, names), new Journal(lab)]
  undo.push(
    () => gateway.stop(),
    () => journal.close(),
  )
  await gateway.start()
  const api = connectToApi(lab)
  for (const name of USER_NAMESPACES) await api.create(kinds.NAMESPACES, { metadata: { name } })
  await lab.apply(manifest)
  await lab.apply(readFileSync(OPENELB, 'utf8'))
  await ready(lab)
  return {
    lab,
    api,
    gateway,
    journal,
    names,
    client: startClient(lab),
    backends: new Backends(api, lab.nodes),
    hasFilter: manifest.includes('name: connection-filter'),
    firstSeen: new Map(),
  }
}

/** Resolves with whether the value has changed. That starts a rolling update. */
async function setVariable(
  lab: Lab,
  object: string,
  name: string,
  value?: string,
): Promise<boolean> {
  const variable = value === undefined ? `${name}-` : `${name}=${value}`
  const [, container = ''] = object.split('/')
  const output = await lab.kubectl('-n', NAMESPACE, 'set', 'env', object, '-c', container, variable)
  return output.includes('updated')
}

export const setDetection = (lab: Lab, detection: Case['detection']): Promise<boolean> =>
  setVariable(lab, 'daemonset/speaker', 'BELLWETHER_FAILURE_DETECTION', detection ?? 'steady')

/** Gives the programs the options of a case. The manifest decides on the connection filter. */
export async function configure(testbed: Testbed, { detection, steps }: Case): Promise<void> {
  const openElb = steps.some((it) => it.do === 'eip') ? 'true' : undefined
  const changes = [
    await setVariable(testbed.lab, 'deployment/controller', 'BELLWETHER_OPENELB', openElb),
    await setDetection(testbed.lab, detection),
  ]
  // Faster than a rolling update.
  if (changes.includes(true)) await restartPrograms(testbed)
}

/** Waits until all pods are ready, and no speaker is in hold-down. */
export async function recover({ lab }: Testbed): Promise<void> {
  await until('all pods to be ready', async () => (await listPods(lab)).every(isReady), LIMIT)
  await membersStable(lab)
}

/** Removes the objects of a case, and waits until no node announces an address. */
export async function removeObjects({ api, backends, client, gateway }: Testbed): Promise<void> {
  await client('openFlows', [])
  await gateway.routeClient([])
  for (const namespace of USER_NAMESPACES) await deleteAll(api, kinds.SERVICES, namespace)
  await backends.follow([])
  const isSilent = async () =>
    reading('answers', await client('askNeighbors')).length === 0 &&
    reading('routes', await gateway.readRoutes()).size === 0
  await until('no node to announce an address', isSilent, LIMIT)
  for (const resource of CONFIGURATION) await deleteAll(api, resource)
  await client('forgetAnnouncements')
}

/** Replaces all pods of Bellwether, so that none remembers anything. */
export async function restartPrograms({ api, lab }: Testbed): Promise<void> {
  await deleteAll(api, kinds.PODS, NAMESPACE)
  await ready(lab)
}

/** Waits until they are gone. */
async function deleteAll(api: RequestClient, resource: Resource, namespace?: string) {
  const list = () => api.list(resource, namespace === undefined ? {} : { namespace })
  const uids = new Set<string | undefined>()
  for (const { metadata } of await list()) {
    uids.add(metadata.uid)
    await ifFound(api.delete(resource, metadata))
  }
  const areGone = async () => {
    const left = (await list()).filter(({ metadata }) => uids.has(metadata.uid))
    return reading('objects that are left', left).length === 0
  }
  await until(`the deletion of ${resource.plural}`, areGone, LIMIT)
}
