/** Checks kube-proxy: its state according to the speakers, and its configuration. */
import { NOT_RESPONDING, REPLACED, UNKNOWN_MODE } from '../../core/diagnosis/kube-proxy.ts'
import { formatList } from '../../core/format-list.ts'
import { joinRemedies } from '../../core/reasons/advice.ts'
import { asRemark, error, ok, warning } from '../findings.ts'
import type { Finding, Findings } from '../findings.ts'
import { findServiceProxy, nameReplacement } from '../snapshot/service-proxy.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { findBypassingProxy } from './bypassing-proxy.ts'
import type { EnvironmentObjects, KubeProxy } from './environment.ts'
import { checkValue } from './environment-checks.ts'

/** A client stays at its endpoint when it tries again, so the connection filter has no effect. */
const NO_FILTER = 'new connections to pods of a dead node are not sent to other pods at once'

export function checkKubeProxy(environment: EnvironmentObjects, index: SnapshotIndex): Findings {
  const problems = index.networkProblems
  const failed = problems.filter(({ reason }) => reason === 'KubeProxyNotResponding')
  if (failed.length > 0) {
    const nodes = formatList(failed.flatMap(({ reportedBy }) => reportedBy))
    const text = `does not answer on ${nodes}: if it has stopped, connections through these nodes go to old pods`
    const remedy =
      'restart it (with k3s: the service of k3s); until then: kubectl bellwether drain NODE. If another program has replaced it, run kube-proxy --cleanup there, and restart the speakers'
    return error(text, remedy)
  }
  const withoutRules = problems.filter(({ reason }) => reason === 'KubeProxyRulesMissing')
  if (withoutRules.length > 0) {
    const nodes = formatList(withoutRules.flatMap(({ reportedBy }) => reportedBy))
    const remedy = joinRemedies(withoutRules.map((it) => it.remedy))
    return error(
      `has no rules for some addresses on ${nodes}`,
      remedy,
      withoutRules.map((it) => it.text),
    )
  }
  const known = [...index.speakerViews.available.values()].filter(
    ({ kubeProxy }) => kubeProxy !== undefined,
  )
  const replaced = known.filter(({ kubeProxy }) => kubeProxy === REPLACED).map(({ node }) => node)
  if (replaced.length > 0 && replaced.length < known.length) {
    const text = `does not answer on port 10249 of ${formatList(replaced)}, but on other nodes`
    const remedy = 'start it there, unless another program has replaced it on these nodes'
    return warning(text, remedy)
  }
  const replacement =
    findBypassingProxy(environment) ?? nameReplacement(findServiceProxy(known, undefined))
  if (replacement) return ok(`replaced by ${replacement}: ${NO_FILTER}`)
  const mode = known.find(
    ({ kubeProxy }) => kubeProxy !== NOT_RESPONDING && kubeProxy !== UNKNOWN_MODE,
  )?.kubeProxy
  return checkValue(environment.kubeProxy, (proxy) => checkConfiguration(proxy, mode))
}

/** `reportedMode`: by a speaker. */
function checkConfiguration(proxy: KubeProxy | undefined, reportedMode?: string): Finding {
  if (!proxy) {
    if (reportedMode !== undefined && reportedMode !== 'ipvs') return ok(`mode ${reportedMode}`)
    const finding = warning(
      'there is no ConfigMap kube-system/kube-proxy: kube-proxy is configured elsewhere (k3s, RKE2, static pod)',
      'set ipvs.strictARP to true if its mode is ipvs',
    )
    return reportedMode === 'ipvs' ? finding : asRemark(finding)
  }
  const { strictARP } = proxy
  // The default depends on the version of kube-proxy. A configured `ipvs` counts, since the next restart applies it.
  const mode = proxy.mode === 'ipvs' ? proxy.mode : (reportedMode ?? proxy.mode)
  const text = `${mode === '' ? 'default mode' : `mode ${mode}`}, strictARP ${strictARP}`
  if (mode !== 'ipvs') return ok(text)
  if (strictARP) return ok(`${text}: ${NO_FILTER}`)
  return error(
    `${text}: every node answers ARP for every Service address`,
    'set ipvs.strictARP to true: kubectl -n kube-system edit configmap kube-proxy, then kubectl -n kube-system rollout restart daemonset kube-proxy',
  )
}
