/** Bellwether with `--dead-nodes=protect`, and the pods that it sets to not ready. */
import { NAMESPACE, STEADY_FLAG, ready } from './bellwether.ts'
import { installWithComponents } from './components.ts'
import type { Lab } from '../lab.ts'
import type { Running } from '../clients/running.ts'
import { until } from '../timing/until.ts'

/** Installs Bellwether with the component manifests/dead-nodes and the fast failure detection, and waits until everything is ready. */
export const installWithDeadNodes = (lab: Lab, preemptDelayS: number): Promise<void> =>
  installWithComponents(lab, ['dead-nodes'], preemptDelayS, [STEADY_FLAG])

/** Reason of the condition `Ready` (controller/node-failure/endpoint-writer.ts). */
const REASON = 'NodeDead'

/** Replaces the controllers. They count each return of a failed node as a false alarm, and then wait longer for the next one. */
export async function forgetFailures(lab: Lab): Promise<void> {
  await lab.kubectl('-n', NAMESPACE, 'delete', 'pod', '-l', 'component=controller')
  await ready(lab)
}

interface PodList {
  readonly items: readonly { readonly status: { readonly conditions?: { reason?: string }[] } }[]
}

/** Waits until the kubelets have set all pods to ready again that Bellwether had removed. */
export const podsRestored = (lab: Lab): Promise<boolean> =>
  until('the pods of a returned node to be ready', async () => {
    const { items } = await lab.get<PodList>('/api/v1/pods')
    return !items.some(({ status }) => status.conditions?.some((it) => it.reason === REASON))
  })

/** A pod was not ready in this time. Times have whole seconds. */
export interface Removal {
  /** `namespace/name`. */
  readonly pod: string
  readonly from: string
  /** Absent: it is still not ready. */
  readonly to?: string
}

/** Records all pods that Bellwether sets to not ready. */
export class RemovedPods {
  readonly #watch: Running

  private constructor(watch: Running) {
    this.#watch = watch
  }

  static async of(lab: Lab): Promise<RemovedPods> {
    const condition = '.status.conditions[?(@.type=="Ready")]'
    const fields = [
      '.metadata.namespace',
      '.metadata.name',
      `${condition}.lastTransitionTime`,
      // A kubelet restores the condition with its earlier time.
      '.metadata.managedFields[?(@.manager=="kubelet")].time',
      `${condition}.reason`,
    ]
    const output = fields.map((field) => `{${field}}`).join(' ')
    const options = ['--watch', '-o', `jsonpath=${output}{"\\n"}`]
    const watch = await lab.watch('get', 'pods', '-A', ...options)
    await until('the list of pods', () => watch.stdout.includes('\n'))
    return new RemovedPods(watch)
  }

  get all(): Removal[] {
    const removals: Removal[] = []
    for (const line of this.#watch.stdout.split('\n').slice(0, -1)) {
      const [namespace, name, time = '', writtenAt = '', reason] = line.split(' ')
      const pod = `${namespace}/${name}`
      const i = removals.findLastIndex((removal) => removal.pod === pod && !removal.to)
      if (reason === REASON) {
        if (i === -1) removals.push({ pod, from: time })
      } else if (removals[i]) {
        removals[i] = { ...removals[i], to: writtenAt > time ? writtenAt : time }
      }
    }
    return removals
  }

  async stop(): Promise<void> {
    await this.#watch.stop()
  }
}
