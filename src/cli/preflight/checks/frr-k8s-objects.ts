/**
 * The objects of the frr-k8s that came with MetalLB. The steps delete them, so each has its exact kind and name: several have no
 * labels, and users give their own objects names such as `frr-k8s-password`.
 */
import type { Installation } from './installation.ts'
import { kubectl } from './steps.ts'

export const FRR_K8S_LIST = 'switch/frr-k8s.txt'

/** Names by kind. They cover all releases, so some do not exist. */
type Names = Readonly<Record<string, readonly string[]>>

const CRDS = ['bgpsessionstates', 'frrconfigurations', 'frrk8sconfigurations', 'frrnodestates']

/** In the manifest, the ends of the names follow `frr-k8s-`. */
const OF_MANIFEST: Names = {
  deployment: ['statuscleaner', 'webhook-server'],
  configmap: ['frr-startup'],
  service: ['metrics-service'],
  serviceaccount: ['daemon'],
  rolebinding: ['daemon-rolebinding', 'nodestate-cleaner-rolebinding'],
  role: ['daemon-role', 'nodestate-cleaner-role'],
  clusterrolebinding: ['daemon-rolebinding', 'proxy-rolebinding'],
  clusterrole: ['daemon-role', 'metrics-reader', 'proxy-role'],
}

/** In the chart, they follow the name of the DaemonSet. */
const OF_CHART: Names = {
  deployment: ['statuscleaner', 'webhook-server'],
  configmap: ['frr-startup'],
  service: ['frr-k8s-monitor-service', 'frrk8s-monitor-service'],
  rolebinding: ['controller', 'nodestate-cleaner', 'prometheus'],
  role: ['controller', 'nodestate-cleaner', 'prometheus'],
  clusterrolebinding: ['controller'],
  clusterrole: ['controller'],
}

const OF_BOTH = [
  'service/frr-k8s-webhook-service secret/frr-k8s-webhook-server-cert',
  'validatingwebhookconfiguration/frr-k8s-validating-webhook-configuration',
  CRDS.map((it) => `crd/${it}.frrk8s.metallb.io`).join(' '),
]

/** Returns true if the objects of both charts have the same prefix, so that some names are those of MetalLB's controller. */
export const sharesNames = ({ frrK8s, speaker }: Installation): boolean =>
  speaker.name === `${frrK8s}-speaker`

/** Returns the commands that write the existing objects to `FRR_K8S_LIST`. */
export function listFrrK8s(installation: Installation): string[] {
  const { frrK8s, frrK8sApp, isFromChart, speaker } = installation
  const [prefix, names] = isFromChart ? [frrK8s, OF_CHART] : ['frr-k8s', OF_MANIFEST]
  const lines = Object.entries(names).map(([kind, ends]) =>
    ends.map((it) => `${kind}/${prefix}-${it}`).join(' '),
  )
  // A value of the chart can give the service account any name.
  const instance = 'app.kubernetes.io/instance'
  const labels = `app.kubernetes.io/name=${frrK8sApp},${instance}=${speaker.selector[instance]}`
  const account = kubectl(installation, `get serviceaccount -l ${labels} -o name`)
  return [
    kubectl(installation, `get --ignore-not-found -o name daemonset/${frrK8s} \\`),
    ...[...lines, ...OF_BOTH].map((it) => `  ${it} \\`),
    `  | tee ${FRR_K8S_LIST}`,
    ...(isFromChart ? [`${account} | tee -a ${FRR_K8S_LIST}`] : []),
  ]
}
