/** Recognizes a release that k0s installs, from `spec.extensions.helm` of its configuration or from a Chart of the user. */
import * as z from 'zod'
import { optional } from '../../../core/config/crd/schema.ts'
import type { ReadResult } from '../../../report/snapshot/read-result.ts'

const release = { releaseName: optional(z.string()), namespace: optional(z.string()) }
const k0sChart = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  spec: z.object(release),
  status: optional(z.object(release)),
})

export type K0sChart = z.infer<typeof k0sChart>

/** `version`: of Kubernetes, such as `v1.34.1+k0s`. */
export const isK0s = (version = ''): boolean => version.includes('+k0s')

/** The objects of the release do not refer to their Chart. Its status also has a name that Helm has generated. */
export const findK0sChart = (
  all: ReadResult<readonly unknown[]> | undefined,
  name: string | undefined,
  namespace: string,
): K0sChart | undefined =>
  all?.value
    ?.flatMap((it) => k0sChart.safeParse(it).data ?? [])
    .find(({ spec, status }) =>
      [spec, status].some((it) => name && it?.releaseName === name && it.namespace === namespace),
    )
