/** The Deployment of a controller or the DaemonSet of the speakers, of MetalLB or of Bellwether. */
import * as z from 'zod'
import { findComponent, isMainContainer } from '../../../core/cluster-objects/components.ts'
import type { Component } from '../../../core/cluster-objects/components.ts'
import { container } from '../../../core/cluster-objects/pods.ts'
import { labels, listOf, optional } from '../../../core/config/crd/schema.ts'

const programContainer = container.extend({
  name: z.string(),
  ports: listOf(z.object({ name: optional(z.string()), containerPort: z.number() })),
  envFrom: listOf(z.unknown()),
  resources: z.object({ limits: labels, requests: labels }).prefault({}),
})

const secretVolume = z.object({
  secretName: z.string(),
  items: listOf(z.object({ key: z.string() })),
})

const podSpec = z.looseObject({
  containers: listOf(programContainer),
  volumes: listOf(z.object({ name: z.string(), secret: optional(secretVolume) })),
})

const workload = z.object({
  metadata: z.object({
    name: z.string(),
    namespace: z.string(),
    uid: z.string().default(''),
    labels,
    annotations: labels,
    ownerReferences: listOf(z.object({ kind: z.string(), name: z.string() })),
    managedFields: listOf(z.object({ manager: z.string().default('') })),
  }),
  spec: z.object({
    selector: z.object({ matchLabels: labels }),
    updateStrategy: z.object({ type: z.string().default('RollingUpdate') }).prefault({}),
    template: z.object({
      metadata: z.object({ labels, annotations: labels }).prefault({}),
      spec: podSpec,
    }),
  }),
})

export type Program = NonNullable<ReturnType<typeof parseProgram>>

/** Returns undefined for the workload of another program. */
export function parseProgram(component: Component, object: unknown) {
  const { metadata, spec } = workload.safeParse(object).data ?? {}
  if (!metadata || !spec) return undefined
  const selector = spec.selector.matchLabels
  const pod = spec.template.spec
  if (findComponent(selector, pod.containers) !== component) return undefined
  const main = pod.containers.find((it) => isMainContainer(it, component)) ?? pod.containers[0]
  if (!main) return undefined
  return {
    ...metadata,
    component,
    selector,
    updateStrategy: spec.updateStrategy.type,
    podLabels: spec.template.metadata.labels,
    podAnnotations: spec.template.metadata.annotations,
    pod,
    main,
    isBellwether: main.command.includes(`/app/${component}.js`),
  }
}

export const variableOf = ({ main }: Program, name: string) =>
  main.env.find((it) => it.name === name)

/** Returns the flags as `--name` or `--name=value`. */
export const flagsOf = ({ main: { args } }: Program): string[] =>
  args.flatMap((word, i) => {
    if (!word.startsWith('-')) return []
    const next = args[i + 1] ?? '-'
    return word.replace(/^--?/, '--') + (next.startsWith('-') ? '' : `=${next}`)
  })

/** Returns the port of the metrics if they have neither TLS nor a proxy, as before MetalLB 0.16. */
export function plainMetricsPort({ pod, main }: Program) {
  if (pod.containers.some(({ ports }) => ports.some((it) => it.name === 'metricshttps')))
    return undefined
  // The second name is that of Bitnami's chart.
  return main.ports.find(({ name }) => name === 'monitoring' || name === 'metrics')
}

export const hasLimits = ({ main }: Program): boolean =>
  Object.keys(main.resources.limits).length > 0

/** Returns the selector for `kubectl -l`. */
export const formatSelector = ({ selector }: Pick<Program, 'selector'>): string =>
  Object.entries(selector)
    .map((pair) => pair.join('='))
    .join()
