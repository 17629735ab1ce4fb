/**
 * Cluster objects that `doctor` checks in addition to the snapshot: kube-proxy, webhooks, other load
 * balancers.
 */
import * as z from 'zod'
import type { PluginPeer } from '../../core/bgp/plugin-peers.ts'
import { container } from '../../core/cluster-objects/pods.ts'
import { labels } from '../../core/config/crd/schema.ts'
import type { ReadResult } from '../snapshot/read-result.ts'

export interface ClusterEnvironment {
  /** Version of the API server, `v1.34.4`. */
  readonly kubernetes: ReadResult<string>
  /** Undefined: there is no ConfigMap kube-proxy. */
  readonly kubeProxy: ReadResult<KubeProxy | undefined>
  /** All DaemonSets and Deployments, and the static pods of kube-system. */
  readonly workloads: ReadResult<readonly Workload[]>
  readonly crds: ReadResult<readonly Crd[]>
  /** Webhooks for objects of metallb.io. */
  readonly webhooks: ReadResult<readonly Webhook[]>
  /** Webhooks that change Services. */
  readonly mutatingWebhooks: ReadResult<readonly Webhook[]>
  /** Response to a dry-run creation of a pool that only the webhook rejects. */
  readonly webhookProbe: ReadResult<{ readonly rejected: boolean; readonly response: string }>
  /** Objects of network plugins that can allocate or announce Service addresses. */
  readonly pluginObjects: ReadResult<readonly PluginObject[]>
  /** Routers with which Calico or Cilium peers. */
  readonly pluginPeers: ReadResult<readonly PluginPeer[]>
  /** Data of the ConfigMap `config` in the namespace of Bellwether, which configured MetalLB before 0.13. */
  readonly legacyConfig: ReadResult<Readonly<Record<string, string>> | undefined>
  /** Data of the ConfigMap cilium-config; undefined: there is none. */
  readonly ciliumConfig: ReadResult<Readonly<Record<string, string>> | undefined>
  readonly frrConfigurations: ReadResult<readonly FrrConfigurationObject[]>
  /** Of controller and speakers, `controller: update services/status`. */
  readonly missingPermissions: ReadResult<readonly string[]>
}

export type EnvironmentObjects = Omit<ClusterEnvironment, 'webhookProbe' | 'missingPermissions'>

const podSpec = z.object({ containers: z.array(container).default([]) })
const metadata = z.object({ name: z.string(), namespace: z.string().default('') })
const owners = z.array(z.object({ kind: z.string() })).default([])
/** A pod, or an object with a pod template. */
const workload = z.object({
  metadata: metadata.extend({ ownerReferences: owners }),
  spec: z.union([
    z.object({ template: z.object({ spec: podSpec }), replicas: z.number().optional() }),
    podSpec,
  ]),
})

export type Workload = NonNullable<ReturnType<typeof parseWorkload>>

/** Returns undefined also for a Deployment with 0 replicas, which does nothing. */
export function parseWorkload(kind: string, object: unknown) {
  const parsed = workload.safeParse(object)
  if (!parsed.success) return undefined
  const { spec } = parsed.data
  if ('template' in spec && spec.replicas === 0) return undefined
  const { name, namespace, ownerReferences } = parsed.data.metadata
  const { containers } = 'template' in spec ? spec.template.spec : spec
  const env = containers.flatMap((it) => it.env.map(({ name, value = '' }) => [name, value]))
  return {
    kind,
    namespace,
    name,
    /** True for a pod that belongs to another object, such as a DaemonSet. The owner of a static pod is its node. */
    hasOwner: ownerReferences.some((owner) => owner.kind !== 'Node'),
    images: containers.map(({ image }) => image),
    /** Commands and arguments of all containers. */
    command: containers.flatMap(({ command, args }) => [...command, ...args]),
    env: Object.fromEntries(env) as Record<string, string>,
  }
}

/** `mode`: '' is the default. */
const kubeProxy = z
  .object({
    mode: z.string().nullish(),
    ipvs: z.object({ strictARP: z.boolean().nullish() }).nullish(),
  })
  .transform(({ mode, ipvs }) => ({ mode: mode ?? '', strictARP: ipvs?.strictARP === true }))

export type KubeProxy = z.infer<typeof kubeProxy>

/** `configuration`: a KubeProxyConfiguration. */
export const parseKubeProxy = (configuration: unknown): KubeProxy | undefined =>
  kubeProxy.safeParse(configuration).data

const version = z.object({
  name: z.string(),
  served: z.boolean(),
  schema: z.object({ openAPIV3Schema: z.unknown() }).optional(),
})
const crd = z
  .object({
    metadata: metadata.extend({ annotations: z.record(z.string(), z.string()).optional() }),
    spec: z.object({ versions: z.array(version) }),
  })
  .transform(({ metadata, spec }) => ({
    /** `ipaddresspools.metallb.io`. */
    name: metadata.name,
    /** The release of Helm that has installed it. */
    release: metadata.annotations?.['meta.helm.sh/release-name'],
    /** Served versions. */
    versions: spec.versions
      .filter(({ served }) => served)
      .map(({ name, schema }) => ({ name, schema: schema?.openAPIV3Schema })),
  }))

export type Crd = z.infer<typeof crd>

export const parseCrd = (object: unknown): Crd | undefined => crd.safeParse(object).data

export const hasCrd = (
  crds: readonly Crd[],
  { plural, group }: Record<'plural' | 'group', string>,
): boolean => crds.some(({ name }) => name === `${plural}.${group}`)

const webhook = z.object({
  name: z.string(),
  failurePolicy: z.string().default('Fail'),
  clientConfig: z.object({
    caBundle: z.string().default(''),
    service: z.object({ namespace: z.string(), name: z.string() }).optional(),
  }),
  rules: z.array(z.object({ apiGroups: z.array(z.string()).default([]) })).default([]),
})
const webhookConfiguration = z.object({ metadata, webhooks: z.array(webhook).default([]) })

export type Webhook = ReturnType<typeof parseWebhooks>[number]

/** Returns the webhooks of a configuration object for objects of the API group. */
export function parseWebhooks(apiGroup: string, object: unknown) {
  const { metadata, webhooks = [] } = webhookConfiguration.safeParse(object).data ?? {}
  return webhooks
    .filter(({ rules }) => rules.some(({ apiGroups }) => apiGroups.includes(apiGroup)))
    .map(({ name, failurePolicy, clientConfig: { caBundle, service } }) => ({
      /** Name of the object. */
      configuration: metadata?.name ?? '',
      name,
      failurePolicy,
      /** `namespace/name`; undefined: the webhook is a URL. */
      service: service && `${service.namespace}/${service.name}`,
      hasCaBundle: caBundle !== '',
    }))
}

const withLabels = metadata.extend({ labels })

/** Metadata of an object that configures FRR by frr-k8s. */
export type FrrConfigurationObject = z.infer<typeof withLabels>

export const parseFrrConfiguration = (object: unknown): FrrConfigurationObject | undefined =>
  z.object({ metadata: withLabels }).safeParse(object).data?.metadata

const pluginObject = z.object({ metadata, spec: z.record(z.string(), z.unknown()).default({}) })

export type PluginObject = NonNullable<ReturnType<typeof parsePluginObject>>

export function parsePluginObject(kind: string, object: unknown) {
  const parsed = pluginObject.safeParse(object).data
  return parsed && { kind, name: parsed.metadata.name, spec: parsed.spec }
}
