/** Pods of the controller and the speakers. */
import * as z from 'zod'
import { labels, listOf, optional } from '../config/crd/schema.ts'
import { parsePod } from '../config/kubernetes-objects.ts'
import type { Pod } from '../config/model.ts'
import { limitMessage } from '../event-message.ts'
import { parseAdvice } from '../reasons/advice.ts'
import { findComponent } from './components.ts'
import type { Component } from './components.ts'
import { parsePlacement } from './placement.ts'
import type { Placement } from './placement.ts'
import { listArguments } from './pod-flags.ts'

export interface PodObject extends Pod {
  readonly component: Component
  /** `CrashLoopBackOff: …`, `Pending`; undefined if the pod is ready. */
  readonly notReadyReason: string | undefined
  /** Termination message of a container that crashes, or `OOMKilled`. It may end with a remedy. */
  readonly crashMessage?: string
  /** Command and arguments of all containers, and the variables that replace flags. */
  readonly args: readonly string[]
  readonly images: readonly string[]
  readonly limits: readonly ContainerLimits[]
  /** Only a controller has it. */
  readonly placement?: Placement | undefined
}

/** Quantities of `resources.limits`, such as `128Mi`. */
export interface ContainerLimits {
  readonly container: string
  readonly cpu?: string | undefined
  readonly memory?: string | undefined
}

const cause = optional(z.object({ reason: optional(z.string()), message: optional(z.string()) }))
const containerState = z.object({ running: cause, waiting: cause, terminated: cause }).prefault({})
const containerStatus = z.object({
  ready: optional(z.boolean()),
  state: containerState,
  lastState: containerState,
})

export const container = z.object({
  image: z.string().default(''),
  args: listOf(z.string()),
  command: listOf(z.string()),
  env: listOf(z.object({ name: z.string(), value: optional(z.string()) })),
})

const limits = z.object({ cpu: optional(z.string()), memory: optional(z.string()) })
const containerWithLimits = container.extend({
  name: z.string().default(''),
  resources: optional(z.object({ limits: optional(limits) })),
})

const podSchema = z.object({
  metadata: z.object({ labels, deletionTimestamp: optional(z.string()) }),
  spec: z.object({ containers: listOf(containerWithLimits) }).prefault({}),
  status: z
    .object({
      phase: z.string().default('Unknown'),
      reason: optional(z.string()),
      containerStatuses: listOf(containerStatus),
    })
    .prefault({}),
})

const endedPod = z.object({ status: z.object({ phase: z.enum(['Succeeded', 'Failed']) }) })

/** Returns whether a pod will never run again. After an eviction or a graceful shutdown of its node, its object can stay for months. */
export const hasEnded = (pod: unknown): boolean => endedPod.safeParse(pod).success

/** Returns undefined for the pods of other programs. */
export function parsePodObject(object: unknown): PodObject | undefined {
  const pod = parsePod(object)
  const details = podSchema.safeParse(object).data
  if (!pod || !details) return undefined
  const { metadata, spec } = details
  const component = findComponent(metadata.labels, spec.containers)
  if (!component) return undefined
  const [crashMessage] = details.status.containerStatuses.flatMap((it) => findCrash(it) ?? [])
  return {
    ...pod,
    component,
    notReadyReason: pod.ready ? undefined : explainNotReady(details),
    ...(crashMessage !== undefined && { crashMessage }),
    args: spec.containers.flatMap(listArguments),
    images: spec.containers.map(({ image }) => image),
    limits: spec.containers.map((it) => ({ container: it.name, ...it.resources?.limits })),
    ...(component === 'controller' && { placement: parsePlacement(object) }),
  }
}

/** The last exit says nothing about a container that is ready again, or that waits for another reason. */
function findCrash({
  ready,
  state,
  lastState,
}: z.infer<typeof containerStatus>): string | undefined {
  const isRestarting = state.running ? !ready : state.waiting?.reason === 'CrashLoopBackOff'
  const exit = isRestarting ? lastState.terminated : state.terminated
  if (exit?.reason === 'OOMKilled') return exit.reason
  return limitMessage(exit?.message ?? '').trim() || undefined
}

const NOT_READY = 'not ready'

/** Returns whether the containers of the pod run, also if it is not ready. */
export const isRunning = ({ notReadyReason = NOT_READY }: PodObject): boolean =>
  notReadyReason === NOT_READY

const STARTING = [NOT_READY, 'Pending', 'ContainerCreating', 'PodInitializing']

/** Returns whether the pod is not ready, although none of its containers has failed. */
export const isStarting = ({ notReadyReason = '' }: PodObject): boolean =>
  STARTING.includes(notReadyReason)

function explainNotReady({ metadata, status }: z.infer<typeof podSchema>): string {
  if (metadata.deletionTimestamp !== undefined) return 'the pod is being deleted'
  for (const containerStatus of status.containerStatuses) {
    const { waiting, terminated } = containerStatus.state
    const crash = findCrash(containerStatus)
    const reason = waiting?.reason ?? terminated?.reason ?? (crash && 'restarted after')
    if (reason === undefined) continue
    const message = crash === undefined ? waiting?.message : parseAdvice(crash, 'see the log').text
    return message && message !== reason ? `${reason}: ${message}` : reason
  }
  return status.reason ?? (status.phase === 'Running' ? NOT_READY : status.phase)
}
