/**
 * Checks of `doctor` on the cluster around Bellwether: Kubernetes, kube-proxy, other load balancers, CRDs,
 * webhooks.
 */
import { compareText } from '../../core/compare.ts'
import { canonicalJson } from '../../core/config/config-problem.ts'
import { GROUP, buildCrd } from '../../core/config/crd/build-crd.ts'
import { CUSTOM_RESOURCES } from '../../core/config/crd/custom-resources.ts'
import type { CustomResource } from '../../core/config/crd/schema.ts'
import type { ReadResult } from '../snapshot/read-result.ts'
import type { CheckStatus } from '../text/text.ts'
import type { ClusterEnvironment, Crd, Webhook } from './environment.ts'
import {
  detectNetworkPlugins,
  findByPluginObjects,
  findByWorkloads,
} from './other-load-balancers.ts'

export interface DoctorCheck {
  /** One or two words, the same in all releases: `kube-proxy`. */
  readonly name: string
  readonly status: CheckStatus
  /** Finding, or the reason why the data is unavailable. */
  readonly text: string
  readonly remedy?: string
}

type Finding = Omit<DoctorCheck, 'name'>

/** Runs `check` on the value; the status is unknown if the value is unavailable. */
export function checkValue<T>(
  name: string,
  result: ReadResult<T>,
  check: (value: T) => Finding | readonly Finding[],
): DoctorCheck[] {
  const found: Finding | readonly Finding[] =
    result.unavailable === undefined
      ? check(result.value)
      : { status: 'unknown', text: result.unavailable }
  return [found].flat().map((it) => ({ name, ...it }))
}

const MIN_MINOR_VERSION = 31

export const checkKubernetesVersion = ({ kubernetes }: ClusterEnvironment): DoctorCheck[] =>
  checkValue('Kubernetes', kubernetes, (version) => {
    const [, major = 0, minor = 0] = (/^v?(\d+)\.(\d+)/.exec(version) ?? []).map(Number)
    if (major > 1 || minor >= MIN_MINOR_VERSION) return { status: 'ok', text: version }
    const remedy = `upgrade Kubernetes to 1.${MIN_MINOR_VERSION} or newer`
    return { status: 'error', text: version, remedy }
  })

/** `namespace`: that of Bellwether. */
export function checkOtherLoadBalancers(
  { workloads, pluginObjects, ciliumConfig }: ClusterEnvironment,
  namespace: string,
): DoctorCheck[] {
  const name = 'other load balancers'
  const found = [
    ...findByWorkloads(workloads.value ?? [], namespace),
    ...findByPluginObjects(pluginObjects.value ?? [], ciliumConfig.value),
  ]
  const checks = found.map((other): DoctorCheck => ({
    name,
    status: other.conflicts ? 'error' : 'warning',
    text: `${other.name}: ${other.object}`,
    remedy: other.remedy,
  }))
  const missing = [workloads, pluginObjects].flatMap((result) => result.unavailable ?? [])
  if (missing.length > 0) return [...checks, { name, status: 'unknown', text: missing.join('; ') }]
  return checks.length > 0 ? checks : [{ name, status: 'ok', text: 'none' }]
}

export const checkNetworkPlugin = (environment: ClusterEnvironment): DoctorCheck[] =>
  checkValue('network plugin', environment.workloads, () => {
    const plugins = detectNetworkPlugins(environment)
    const text = plugins.join(', ') || 'no known plugin'
    if (!plugins.includes('Calico')) return { status: 'ok', text }
    const remedy =
      'if Calico has BGP sessions with the same routers, its serviceLoadBalancerIPs must not overlap with our pools'
    return { status: 'ok', text, remedy }
  })

export const checkCrds = ({ crds }: ClusterEnvironment): DoctorCheck[] =>
  checkValue('CRDs', crds, (value) => {
    const remedy = 'apply the CustomResourceDefinitions of your release (crds/, or the manifest)'
    const checks = CUSTOM_RESOURCES.flatMap((resource) => findCrdProblem(resource, value) ?? [])
    if (checks.length > 0) return checks.map((it) => ({ ...it, remedy }))
    return { status: 'ok', text: `all ${CUSTOM_RESOURCES.length} are from this release` }
  })

/** `crds`: all that are installed. */
export function findCrdProblem(
  resource: CustomResource,
  crds: readonly Crd[],
): Finding | undefined {
  const name = `${resource.plural}.${resource.group ?? GROUP}`
  const installed = crds.find((crd) => crd.name === name)
  if (!installed) return { status: 'error', text: `${name} is missing` }
  const { versions } = buildCrd(resource)['spec'] as {
    versions: { name: string; schema: { openAPIV3Schema: unknown } }[]
  }
  const served = new Map(installed.versions.map((it) => [it.name, canonicalJson(it.schema)]))
  const list = (its: typeof versions) => its.map((it) => it.name).join(', ')
  const missing = versions.filter((it) => !served.has(it.name))
  if (missing.length > 0) {
    return { status: 'error', text: `${name} does not serve ${list(missing)}` }
  }
  const different = versions.filter(
    (it) => served.get(it.name) !== canonicalJson(it.schema.openAPIV3Schema),
  )
  if (different.length === 0) return undefined
  const text = `${name} ${list(different)} is from another release than this plugin`
  return { status: 'warning', text }
}

/** `namespace`: that of Bellwether. */
export function checkWebhooks(environment: ClusterEnvironment, namespace: string): DoctorCheck[] {
  const { webhooks } = environment
  if (webhooks.value?.length === 0) {
    const remedy = 'apply the ValidatingWebhookConfiguration of the manifest'
    const text = 'there is none for metallb.io'
    return [{ name: 'webhooks', status: 'warning', text, remedy }]
  }
  return [
    ...checkValue('webhooks', webhooks, (value) => checkConfigurations(value, namespace)),
    ...checkWebhookProbe(environment),
  ]
}

function checkConfigurations(webhooks: readonly Webhook[], namespace: string): Finding[] {
  const isOurs = ({ service }: Webhook) => service?.split('/')[0] === namespace
  // Other webhooks, for example of a policy engine, may review these objects, too.
  const foreign = webhooks.filter((it) => !isOurs(it) && it.name.endsWith('.metallb.io'))
  const withoutCa = webhooks.filter((it) => isOurs(it) && !it.hasCaBundle)
  return [
    ...firstByConfiguration(foreign).map((it): Finding => ({
      status: 'error',
      text: `${it.configuration} calls ${it.service ?? 'a URL'}, which does not belong to Bellwether (failurePolicy ${it.failurePolicy})`,
      remedy: `if Bellwether runs in another namespace than ${namespace}, use --metallb-namespace; else kubectl delete validatingwebhookconfiguration ${it.configuration}`,
    })),
    ...firstByConfiguration(withoutCa).map((it): Finding => ({
      status: 'error',
      text: `${it.configuration} has no caBundle, so the API server does not trust the webhook`,
      remedy: 'see the log of the leading controller, which writes the caBundle',
    })),
  ]
}

/** Returns one webhook per ValidatingWebhookConfiguration, sorted. */
const firstByConfiguration = (webhooks: readonly Webhook[]): Webhook[] =>
  [...Map.groupBy(webhooks, ({ configuration }) => configuration).values()]
    .flatMap(([first]) => first ?? [])
    .sort((a, b) => compareText(a.configuration, b.configuration))

const checkWebhookProbe = ({ webhookProbe }: ClusterEnvironment): DoctorCheck[] =>
  checkValue('webhook reachable', webhookProbe, ({ rejected, response }) => {
    if (rejected) return { status: 'ok', text: 'it rejected an invalid pool (dry run)' }
    return {
      status: 'error',
      text: response,
      remedy:
        'the API server must reach port 9443 of the controller: check the controller pods, the endpoints of metallb-webhook-service, and firewalls between control plane and pods',
    }
  })

export const checkPermissions = ({ missingPermissions }: ClusterEnvironment): DoctorCheck[] =>
  checkValue('permissions', missingPermissions, (missing) =>
    missing.length === 0
      ? { status: 'ok', text: 'controller and speakers have theirs' }
      : {
          status: 'error',
          text: `missing: ${missing.join(', ')}`,
          remedy: 'apply the whole manifest again, as an administrator of the cluster',
        },
  )

/** Tutorials from before MetalLB 0.13 still use this ConfigMap. */
export const checkLegacyConfig = (
  { legacyConfig }: ClusterEnvironment,
  namespace: string,
): DoctorCheck[] =>
  checkValue('old configuration', legacyConfig, (data) => {
    if (data?.['config'] === undefined) return []
    const text = 'the ConfigMap config has no effect: only MetalLB before 0.13 reads it'
    const remedy = `kubectl bellwether convert metallb | kubectl apply -f -; then kubectl -n ${namespace} delete configmap config`
    return { status: 'warning', text, remedy }
  })
