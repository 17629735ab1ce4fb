/** Checks kube-proxy: its state according to the speakers, and its configuration. */
import { NOT_RESPONDING, REPLACED } from '../../core/diagnosis/kube-proxy.ts'
import { formatList } from '../../core/format-list.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { checkValue } from './environment-checks.ts'
import type { DoctorCheck } from './environment-checks.ts'
import type { ClusterEnvironment } from './environment.ts'

const name = 'kube-proxy'

export function checkKubeProxy(
  environment: Pick<ClusterEnvironment, 'kubeProxy' | 'ciliumConfig'>,
  index: SnapshotIndex,
): DoctorCheck[] {
  const problems = index.networkProblems
  const failed = problems.filter(({ reason }) => reason === 'KubeProxyNotResponding')
  if (failed.length > 0) {
    const nodes = formatList(failed.flatMap(({ reportedBy }) => reportedBy))
    const text = `does not answer on ${nodes}: connections through these nodes go to old pods`
    const remedy =
      'restart it; until then: kubectl bellwether drain NODE. If another program has replaced it, run kube-proxy --cleanup there, and restart the speakers'
    return [{ name, status: 'error', text, remedy }]
  }
  const withoutRules = problems.filter(({ reason }) => reason === 'KubeProxyRulesMissing')
  if (withoutRules.length > 0) {
    const nodes = formatList(withoutRules.flatMap(({ reportedBy }) => reportedBy))
    const remedy = withoutRules.map(({ message }) => message).join('; ')
    const text = `has no rules for some addresses on ${nodes}`
    return [{ name, status: 'error', text, remedy }]
  }
  const known = [...index.speakerViews.available.values()].filter(
    ({ kubeProxy }) => kubeProxy !== undefined,
  )
  const replaced = known.filter(({ kubeProxy }) => kubeProxy === REPLACED).map(({ node }) => node)
  if (replaced.length > 0 && replaced.length < known.length) {
    const text = `does not run on ${formatList(replaced)}, but on other nodes`
    const remedy = 'start it there, unless another program has replaced it on these nodes'
    return [{ name, status: 'warning', text, remedy }]
  }
  if (
    replaced.length > 0 ||
    environment.ciliumConfig.value?.['kube-proxy-replacement'] === 'true'
  ) {
    const text =
      'replaced by another program: new connections to pods of a dead node are not sent to other pods at once'
    return [{ name, status: 'ok', text }]
  }
  const mode = known.find(({ kubeProxy }) => kubeProxy !== NOT_RESPONDING)?.kubeProxy
  return checkConfiguration(environment, mode)
}

/** `reportedMode`: by a speaker. */
const checkConfiguration = (
  { kubeProxy }: Pick<ClusterEnvironment, 'kubeProxy'>,
  reportedMode: string | undefined,
): DoctorCheck[] =>
  checkValue(name, kubeProxy, (proxy) => {
    if (!proxy) {
      if (reportedMode !== undefined && reportedMode !== 'ipvs') {
        return { status: 'ok', text: `mode ${reportedMode}` }
      }
      return {
        status: 'warning',
        text: 'there is no ConfigMap kube-system/kube-proxy: kube-proxy is configured elsewhere (k3s, RKE2, static pod)',
        remedy: 'if its mode is ipvs, set ipvs.strictARP to true',
      }
    }
    const { mode, strictARP } = proxy
    const text = `mode ${mode === '' ? 'iptables (default)' : mode}, strictARP ${strictARP}`
    if (mode !== 'ipvs' || strictARP) return { status: 'ok', text }
    return {
      status: 'error',
      text: `${text}: every node answers ARP for every Service address`,
      remedy:
        'set ipvs.strictARP to true: kubectl -n kube-system edit configmap kube-proxy, then kubectl -n kube-system rollout restart daemonset kube-proxy',
    }
  })
