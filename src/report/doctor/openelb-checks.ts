/** Checks of `doctor` in a cluster that has or had OpenELB. */
import { formatList } from '../../core/format-list.ts'
import { OPENELB_RESOURCES } from '../../core/openelb/crd/resources.ts'
import { error } from '../findings.ts'
import type { Findings } from '../findings.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { checkValue, findCrdProblem } from './environment-checks.ts'
import type { ClusterEnvironment } from './environment.ts'
import { findByWorkloads } from './other-load-balancers.ts'

/** Name of its MutatingWebhookConfiguration, which ends with release 0.6. */
const WEBHOOK = 'openelb-admission'

/** Returns nothing without a problem. */
export const checkOpenElb = (environment: ClusterEnvironment, snapshot: Snapshot): Findings =>
  [
    checkMutatingWebhook(environment),
    snapshot.flags.openelb ? checkDefinitions(environment) : checkPools(snapshot),
  ].flatMap((findings) => findings ?? [])

/** An upgrade by `kubectl replace` removes the variable that switches the support on. */
function checkPools({ config, controllers, namespace }: Snapshot): Findings {
  const pools = [...config.pools.values()].filter(({ eip }) => eip).map(({ name }) => name)
  if (pools.length === 0 || controllers.length === 0) return []
  return error(
    `the controller runs without --openelb, but these pools belong to Eips: ${formatList(pools)}. Services that share an address without a key, or use an Eip for another namespace, lose their address`,
    `kubectl -n ${namespace} set env deployment/controller BELLWETHER_OPENELB=true; or kubectl bellwether adopt`,
  )
}

/** Without OpenELB's manager, the API server refuses all changes of Services (openelb #251). */
const checkMutatingWebhook = ({ mutatingWebhooks, workloads }: ClusterEnvironment): Findings =>
  checkValue(mutatingWebhooks, (webhooks) => {
    const webhook = webhooks.find(({ configuration }) => configuration === WEBHOOK)
    const isRunning =
      !workloads.value ||
      findByWorkloads(workloads.value, '').some(({ name }) => name === 'OpenELB')
    if (!webhook || isRunning) return []
    return error(
      `MutatingWebhookConfiguration ${WEBHOOK} calls ${webhook.service ?? 'a URL'}, which does not run any more: the API server refuses changes of Services`,
      `kubectl delete mutatingwebhookconfiguration ${WEBHOOK}`,
    )
  })

function checkDefinitions({ crds }: ClusterEnvironment): Findings {
  if (!crds.value) return []
  const remedy =
    "apply Bellwether's definitions, which overwrite those of OpenELB: kubectl apply -f manifests/openelb/openelb.yaml"
  return OPENELB_RESOURCES.flatMap((it) => findCrdProblem(it, crds.value, remedy) ?? [])
}
