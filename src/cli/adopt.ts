/** `adopt`: makes the objects that the controller wrote for OpenELB's kinds independent of those. */
import { toLabelValue } from '../core/config/fit-name.ts'
import { MANAGED_LABELS } from '../core/openelb/labels.ts'
import type { KubeObject, Resource } from '../ports/cluster.ts'
import {
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  SECRETS,
} from '../ports/resources.ts'
import { planAdoption, removeOurLabels } from './openelb/checks/adopt.ts'
import type { AffectedService } from './openelb/checks/affected-services.ts'
import { paragraph, table } from '../report/text/text.ts'
import { describePermission, requireAll, tryList, tryRead } from './api-reads.ts'
import type { Options } from './arguments.ts'
import type { CommandResult } from './command-result.ts'
import type { Connection } from './connection.ts'
import { CliError, EXIT_OK, EXIT_PROBLEM, EXIT_USAGE } from './exit-codes.ts'
import { takeSnapshot } from './take-snapshot.ts'

const KINDS = [IP_ADDRESS_POOLS, L2_ADVERTISEMENTS, BGP_ADVERTISEMENTS, BGP_PEERS] as const

interface ObjectToAdopt {
  readonly resource: Resource
  readonly object: KubeObject
}

/** `eip`: adopts only the objects of this Eip; '': all objects. */
export async function adopt(
  connection: Connection,
  eip: string,
  { dryRun, force }: Options,
): Promise<CommandResult> {
  const { cluster, metallbNamespace: namespace } = connection
  const [snapshot, lists] = await Promise.all([
    takeSnapshot(connection, false, undefined, { ignoreOpenElb: true }),
    Promise.all(KINDS.map((resource) => tryList(cluster, resource, { namespace }))),
  ])
  const objects = requireAll(lists)
  const managed = KINDS.flatMap((resource, index) =>
    (objects[index] ?? [])
      .filter((object) => isManaged(object, eip))
      .map((object): ObjectToAdopt => ({ resource, object })),
  )
  if (managed.length === 0) {
    const source = eip === '' ? 'an Eip or a BgpPeer' : `Eip "${eip}"`
    throw new CliError(EXIT_USAGE, `the controller has no object for ${source}`)
  }
  const plan = planAdoption(
    managed.map(({ object }) => object),
    objects[0] ?? [],
    snapshot,
  )
  const blocking = plan.services.filter(({ change }) => change === 'loses' || change === 'shares')
  const names = managed.map(({ resource, object }) => `${resource.kind}/${object.metadata.name}`)
  const data = { objects: names, services: plan.services }
  if (blocking.length > 0 && !force) {
    const remedy = 'Nothing was changed. Run the commands in the last column, or use --force.'
    const text = [listServices(blocking), paragraph(remedy)]
    return { data: { ...data, adopted: false }, text, exitCode: EXIT_PROBLEM }
  }
  if (!dryRun) {
    // First the Secrets: the controller deletes those of a BGPPeer that is not its own any more.
    for (const { object } of managed) await adoptPassword(connection, object)
    // All at once: it also deletes the other BGPPeers of a BgpPeer when one is not its own any more.
    await Promise.all(
      managed.map(({ resource, object }, index) =>
        patch(connection, resource, object.metadata.name, plan.patches[index] ?? {}),
      ),
    )
  }
  const requests = plan.services.filter(({ change }) => change === 'requests')
  const summary = dryRun
    ? 'These objects would become independent of OpenELB.'
    : 'These objects are independent of OpenELB now. You can delete their Eips and BgpPeers.'
  const rows = names.map((name) => [name])
  const text = [
    table(['OBJECT'], rows),
    paragraph(summary),
    requests.length > 0 && listServices(requests),
  ]
  return { data: { ...data, adopted: !dryRun, ...(dryRun && { dryRun }) }, text, exitCode: EXIT_OK }
}

function isManaged({ metadata: { labels = {} } }: KubeObject, eip: string): boolean {
  if (eip !== '') return labels[MANAGED_LABELS.Eip] === toLabelValue(eip)
  return Object.values(MANAGED_LABELS).some((key) => labels[key] !== undefined)
}

const listServices = (services: readonly AffectedService[]) =>
  table(
    ['SERVICE', 'ADDRESSES', 'REASON', 'COMMAND'],
    services.map(({ service, addresses, reason, command = '-' }) => [
      service,
      addresses.join(', '),
      reason,
      command,
    ]),
  )

/** Adopts the Secret of a BGPPeer. */
async function adoptPassword(connection: Connection, peer: KubeObject): Promise<void> {
  const { passwordSecret } = (peer['spec'] ?? {}) as { readonly passwordSecret?: { name?: string } }
  if (!passwordSecret?.name) return
  await patch(connection, SECRETS, passwordSecret.name, removeOurLabels(peer))
}

async function patch(
  { cluster, metallbNamespace: namespace }: Connection,
  resource: Resource,
  name: string,
  change: object,
): Promise<void> {
  const permission = describePermission('patch', resource, namespace)
  const write = () => cluster.patch(resource, { namespace, name }, change)
  requireAll([await tryRead(permission, write)])
}
