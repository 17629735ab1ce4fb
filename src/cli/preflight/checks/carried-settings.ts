/** Settings of a running MetalLB as a kustomization of Bellwether's manifests, or as values of its chart. */
import type { Installation } from './installation.ts'
import { flagsOf, hasLimits, plainMetricsPort, variableOf } from './program.ts'
import type { Program } from './program.ts'
import { chartImage, kustomizeImage } from './sources.ts'
import type { PlanContext } from './steps.ts'

const CARRIED_FLAG =
  /^--(log-level|lb-class|ignore-exclude-lb|gratuitous-arp-interval|tls-[a-z-]+|ml-(wan-config|bindaddr|bindport|labels))(=|$)/
/** Bellwether's manifests have their own. */
const REPLACED_FLAG =
  /^--(port|health-probe-port|webhook-mode|cert-service-name|frrk8s-[a-z-]+|bgp-debounce-timeout)(=|$)/
const CARRIED_VARIABLES = ['METALLB_ML_BIND_ADDR', 'METALLB_ML_BIND_PORT']
const REPLACED_VARIABLE =
  /^(FRR(K8S)?_\w+|METALLB_(BGP_TYPE|DEPLOYMENT|HOST|NAMESPACE|(NODE|POD)_NAME|ML_(LABELS|NAMESPACE|SECRET_\w+)))$/
const TOOL_LABEL = /^(helm\.sh\/chart|app\.kubernetes\.io\/(managed-by|version))$/
/** Fields of a pod that the steps drop, with their defaults. */
const LOST_POD_FIELDS = {
  dnsPolicy: 'ClusterFirst',
  dnsConfig: undefined,
  hostAliases: undefined,
  schedulerName: 'default-scheduler',
  topologySpreadConstraints: undefined,
}
const FRR_OR_PROXY = /^(frr|reloader|frr-metrics|kube-rbac-proxy.*)$/
/** Bellwether excludes them, too. */
const DEFAULT_INTERFACES =
  /["']?\^?\b(docker|cbr|dummy|virbr|lxcbr|veth|lo|cali|tunl|flannel|kube-ipvs|cni|nodelocaldns|lxc)(\.\*|\$)?["']?/g

/** Returns the settings of a pod that the steps do not copy. */
export function findLostSettings(program: Program): string[] {
  const { main, pod, podLabels, selector } = program
  const variables = main.env.map(({ name }) => name)
  return [
    ...flagsOf(program).filter((it) => !CARRIED_FLAG.test(it) && !REPLACED_FLAG.test(it)),
    ...variables
      .filter((it) => !CARRIED_VARIABLES.includes(it) && !REPLACED_VARIABLE.test(it))
      .map((it) => `variable ${it}`),
    ...(main.envFrom.length > 0 ? ['envFrom'] : []),
    ...Object.keys(podLabels)
      .filter((it) => !(it in selector) && !TOOL_LABEL.test(it))
      .map((it) => `pod label ${it}`),
    ...Object.entries(LOST_POD_FIELDS)
      .filter(([field, usual]) => (pod[field] ?? usual) !== usual)
      .map(([field]) => field),
    ...pod.containers
      .filter((it) => it !== main && !FRR_OR_PROXY.test(it.name))
      .map(({ name }) => `container ${name}`),
  ]
}

/** Returns the data of the ConfigMap metallb-excludel2 if the user has added interfaces. */
export function findOwnExclusions({ excluded: { value } }: Installation) {
  const patterns = (value?.['excludel2.yaml'] ?? '').replace('announcedInterfacesToExclude', '')
  return /\w/.test(patterns.replaceAll(DEFAULT_INTERFACES, '')) ? value : undefined
}

/** Returns the Secret with the gossip key, unless it has the name of the manifests. */
function findOtherSecret({ pod }: Program): string | undefined {
  const name = pod.volumes.find((it) => it.name === 'memberlist')?.secret?.secretName
  return name === 'memberlist' ? undefined : name
}

/** The patches apply before the namespace changes. */
const named = (name: string) => ({ name, namespace: 'metallb-system' })

/** Returns the files by name, for a folder that has a copy of `manifests`. */
export function buildKustomization(context: PlanContext): Record<string, object> {
  const { installation, option, keepsFrrK8s } = context
  const { namespace, controller, speaker } = installation
  const secret = findOtherSecret(speaker)
  const data = findOwnExclusions(installation)
  const patches = {
    'controller.yaml': buildPatch(controller, secret),
    'speaker.yaml': buildPatch(speaker, secret),
    ...(data && {
      'excluded.yaml': {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: named('metallb-excludel2'),
        data,
      },
    }),
  }
  const rule = {
    apiGroups: [''],
    resources: ['secrets'],
    resourceNames: [secret],
    verbs: ['get', 'update'],
  }
  const permission = {
    target: { kind: 'Role', name: 'controller' },
    patch: JSON.stringify([{ op: 'add', path: '/rules/-', value: rule }]),
  }
  return {
    'kustomization.yaml': {
      namespace,
      resources: ['manifests'],
      components: ['from-metallb', option, keepsFrrK8s && 'frr-k8s'].flatMap((it) =>
        it ? `manifests/${it}` : [],
      ),
      images: [kustomizeImage(context)],
      patches: [...Object.keys(patches).map((path) => ({ path })), ...(secret ? [permission] : [])],
    },
    ...patches,
  }
}

const POD_FIELDS = [
  'nodeSelector',
  'tolerations',
  'affinity',
  'imagePullSecrets',
  'priorityClassName',
  'runtimeClassName',
]

function buildPatch(program: Program, secret: string | undefined): object {
  const { component, pod } = program
  const isSpeaker = component === 'speaker'
  const port = plainMetricsPort(program)?.containerPort
  const env = [
    ...CARRIED_VARIABLES.flatMap((name) => {
      const value = variableOf(program, name)?.value
      return value ? { name, value, valueFrom: null } : []
    }),
    ...(secret && !isSpeaker ? [{ name: 'METALLB_ML_SECRET_NAME', value: secret }] : []),
  ]
  const container = {
    name: component,
    args: [
      ...flagsOf(program).filter((it) => CARRIED_FLAG.test(it)),
      ...(port ? [`--port=${port}`, '--metrics-secure=false'] : []),
    ],
    ...(env.length > 0 && { env }),
    ...(port && { ports: [{ name: 'monitoring', containerPort: port }] }),
  }
  const { 'kubectl.kubernetes.io/restartedAt': _, ...own } = program.podAnnotations
  const isSecure = isScraped(program) && !port
  const annotations = {
    ...own,
    ...(isSecure && { 'prometheus.io/port': '9120', 'prometheus.io/scheme': 'https' }),
  }
  const spec = {
    ...Object.fromEntries(Object.entries(pod).filter(([field]) => POD_FIELDS.includes(field))),
    containers: [container],
    ...(secret &&
      isSpeaker && { volumes: [{ name: 'memberlist', secret: { secretName: secret } }] }),
  }
  return {
    apiVersion: 'apps/v1',
    kind: isSpeaker ? 'DaemonSet' : 'Deployment',
    metadata: named(component),
    spec: { template: { metadata: { annotations }, spec } },
  }
}

const isScraped = ({ podAnnotations }: Program): boolean =>
  podAnnotations['prometheus.io/scrape'] === 'true'

/** In Bitnami's chart, `command` and `initContainers` have other types, and the speakers have only the user's tolerations. */
const FROM_BITNAMI = {
  controller: { command: '' },
  speaker: { command: '', initContainers: null, tolerateMaster: false },
}

/** Returns the values to add to those of the release. */
export function buildValues(context: PlanContext): object {
  const { installation, option } = context
  const { controller, speaker, hasWanConfig, isFromBitnami } = installation
  const port = plainMetricsPort(speaker)?.containerPort
  const name = speaker.selector['app.kubernetes.io/name']
  const valuesOf = (program: Program, flags: readonly (string | false)[] = []) => {
    // Bitnami's chart takes flags from the value `args`, which ours lacks.
    const own = isFromBitnami
      ? flagsOf(program).filter((it) => CARRIED_FLAG.test(it) && !it.startsWith('--log-level'))
      : []
    const extraArgs = [...new Set([port && '--metrics-secure=false', ...own, ...flags])].filter(
      Boolean,
    )
    return {
      // They would take precedence over `image`.
      image: { repository: '', tag: '' },
      ...(hasLimits(program) && { resources: { limits: null } }),
      ...(extraArgs.length > 0 && { extraArgs }),
      ...(isFromBitnami && FROM_BITNAMI[program.component]),
    }
  }
  return {
    metallbNames: true,
    // The alias in a parent chart sets this label, too.
    ...(name !== 'metallb' && { nameOverride: name }),
    image: chartImage(context),
    ...(option === 'connection-forwarding' && { connectionForwarding: true }),
    ...(port && { prometheus: { metricsPort: port } }),
    controller: valuesOf(controller),
    speaker: {
      ...valuesOf(speaker, [
        hasWanConfig && '--ml-wan-config',
        option === 'patient' && '--failure-detection=patient',
      ]),
      ...(option === 'connection-forwarding' && { releaseCordoned: true }),
      ...(context.keepsFrrK8s && { bgpBackend: 'frr-k8s' }),
    },
  }
}
