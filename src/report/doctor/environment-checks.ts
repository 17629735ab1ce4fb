/** Checks of `doctor` on the cluster around Bellwether: Kubernetes, other load balancers, CRDs, webhooks. */
import { compareText } from '../../core/compare.ts'
import { canonicalJson } from '../../core/config/config-problem.ts'
import { buildCrd } from '../../core/config/crd/build-crd.ts'
import { CUSTOM_RESOURCES } from '../../core/config/crd/custom-resources.ts'
import type { CustomResource } from '../../core/config/crd/schema.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { error, ok, unknown, warning } from '../findings.ts'
import type { Finding, Findings } from '../findings.ts'
import type { ReadResult } from '../snapshot/read-result.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { APPLY_CRDS } from '../explain/clue-checks.ts'
import { parseCrd } from './environment.ts'
import type { ClusterEnvironment, Crd, EnvironmentObjects, Webhook } from './environment.ts'
import {
  detectNetworkPlugins,
  findByPluginObjects,
  findByWorkloads,
} from './other-load-balancers.ts'

/** Runs `check` on the value; the status is unknown if the value is unavailable. */
export const checkValue = <T>(result: ReadResult<T>, check: (value: T) => Findings): Findings =>
  result.unavailable === undefined ? check(result.value) : unknown(result.unavailable)

const MIN_MINOR_VERSION = 31

export const checkKubernetesVersion = ({ kubernetes }: EnvironmentObjects): Findings =>
  checkValue(kubernetes, (version) => {
    const [, major = 0, minor = 0] = (/^v?(\d+)\.(\d+)/.exec(version) ?? []).map(Number)
    if (major > 1 || minor >= MIN_MINOR_VERSION) return ok(version)
    const remedy: Remedy = `upgrade Kubernetes to 1.${MIN_MINOR_VERSION} or newer`
    return error(version, remedy)
  })

/** `namespace`: that of Bellwether. */
export function checkOtherLoadBalancers(
  { workloads, pluginObjects, ciliumConfig }: EnvironmentObjects,
  namespace: string,
): Findings {
  const found = [
    ...findByWorkloads(workloads.value ?? [], namespace),
    ...findByPluginObjects(pluginObjects.value ?? [], ciliumConfig.value),
  ]
  const checks = found.map(({ name, object, conflicts, remedy }) =>
    (conflicts ? error : warning)(`${name}: ${object}`, remedy),
  )
  const missing = [workloads, pluginObjects].flatMap((result) => result.unavailable ?? [])
  if (missing.length > 0) return [...checks, unknown(missing.join('; '))]
  return checks.length > 0 ? checks : ok('none')
}

export const checkNetworkPlugin = ({ workloads }: ClusterEnvironment): Findings =>
  checkValue(workloads, (value) => {
    const plugins = detectNetworkPlugins(value)
    const text = plugins.join(', ') || 'no known plugin'
    if (!plugins.includes('Calico')) return ok(text)
    const remedy =
      'check that serviceLoadBalancerIPs of Calico do not overlap with our pools, if it has BGP sessions with the same routers'
    return { ...ok(text), remedy }
  })

export const checkCrds = ({ crds }: ClusterEnvironment): Findings =>
  checkValue(crds, (value) => {
    const checks = CUSTOM_RESOURCES.flatMap((it) => findCrdProblem(it, value, APPLY_CRDS) ?? [])
    if (checks.length > 0) return checks
    return ok(`all ${CUSTOM_RESOURCES.length} are from this release`)
  })

/** `crds`: all that are installed. */
export function findCrdProblem(
  resource: CustomResource,
  crds: readonly Crd[],
  remedy: Remedy,
): Finding | undefined {
  const expected = parseCrd(buildCrd(resource))
  if (!expected) throw new Error(`the CRD of ${resource.kind} is invalid`)
  const { name, versions } = expected
  const installed = crds.find((crd) => crd.name === name)
  if (!installed) return error(`${name} is missing`, remedy)
  const served = new Map(installed.versions.map((it) => [it.name, canonicalJson(it.schema)]))
  const list = (its: typeof versions) => its.map((it) => it.name).join(', ')
  const missing = versions.filter((it) => !served.has(it.name))
  if (missing.length > 0) return error(`${name} does not serve ${list(missing)}`, remedy)
  const different = versions.filter((it) => served.get(it.name) !== canonicalJson(it.schema))
  if (different.length === 0) return undefined
  return warning(`${name} ${list(different)} is from another release than this plugin`, remedy)
}

/** `namespace`: that of Bellwether. The caBundle is judged only if a controller can write it. */
export function checkWebhooks(
  environment: ClusterEnvironment,
  namespace: string,
  isControllerDown = false,
): Findings {
  const { value: webhooks, unavailable } = environment.webhooks
  if (unavailable !== undefined) return unknown(unavailable)
  if (webhooks.length === 0) {
    const remedy = 'apply the ValidatingWebhookConfiguration of the manifest'
    return warning('there is none for metallb.io', remedy)
  }
  const isOurs = ({ service }: Webhook) => service?.split('/')[0] === namespace
  // Other webhooks, for example of a policy engine, may review these objects, too.
  const foreign = webhooks.filter((it) => !isOurs(it) && it.name.endsWith('.metallb.io'))
  const withoutCa = webhooks.filter((it) => isOurs(it) && !it.hasCaBundle && !isControllerDown)
  return [
    ...firstByConfiguration(foreign).map((it) =>
      error(
        `${it.configuration} calls ${it.service ?? 'a URL'}, which does not belong to Bellwether (failurePolicy ${it.failurePolicy})`,
        `use --metallb-namespace if Bellwether runs in another namespace than ${namespace}; else kubectl delete validatingwebhookconfiguration ${it.configuration}`,
      ),
    ),
    ...firstByConfiguration(withoutCa).map((it) =>
      error(
        `${it.configuration} has no caBundle, so the API server does not trust the webhook`,
        'see the log of the leading controller, which writes the caBundle',
      ),
    ),
  ]
}

/** Returns one webhook per ValidatingWebhookConfiguration, sorted. */
const firstByConfiguration = (webhooks: readonly Webhook[]): Webhook[] =>
  [...Map.groupBy(webhooks, ({ configuration }) => configuration).values()]
    .flatMap(([first]) => first ?? [])
    .sort((a, b) => compareText(a.configuration, b.configuration))

/** Returns nothing if there is no webhook. */
export function checkWebhookProbe({ webhooks, webhookProbe }: ClusterEnvironment): Findings {
  if (webhooks.value?.length === 0) return []
  return checkValue(webhookProbe, ({ rejected, response }) => {
    if (rejected) return ok('it rejected an invalid pool (dry run)')
    return error(
      response,
      'let the API server reach port 9443 of the controller: check the controller pods, the endpoints of metallb-webhook-service, and firewalls between control plane and pods',
    )
  })
}

export const checkPermissions = ({ missingPermissions }: ClusterEnvironment): Findings =>
  checkValue(missingPermissions, (missing) => {
    if (missing.length === 0) return ok('controller and speakers have theirs')
    const remedy = 'apply the whole manifest again, as an administrator of the cluster'
    return error(`missing: ${missing.join(', ')}`, remedy)
  })

/**
 * Tutorials from before MetalLB 0.13 still use this ConfigMap, and older clusters have kept it. Beside a pool, its ranges and peers are
 * outdated, so a conversion would move addresses.
 */
export const checkLegacyConfig = (
  { legacyConfig }: ClusterEnvironment,
  { namespace, pools }: Pick<Snapshot, 'namespace' | 'pools'>,
): Findings =>
  checkValue(legacyConfig, (data) => {
    if (data?.['config'] === undefined) return []
    const text = 'the ConfigMap config has no effect: only MetalLB before 0.13 reads it'
    const remove: Remedy = `delete the ConfigMap: kubectl -n ${namespace} delete configmap config`
    if (pools.length > 0) return warning(`${text}, and the cluster has IPAddressPools`, remove)
    // Unlike `apply`, `create` overwrites no object.
    const convert = 'kubectl bellwether convert metallb | kubectl create -f -'
    return warning(text, `create its objects: ${convert}; if that succeeds, ${remove}`)
  })
