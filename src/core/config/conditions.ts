/** Reads conditions in the status of objects: Nodes, Pods and our own kinds. */
import * as z from 'zod'

/** Condition of a Service that stores its grants (core/ipam/stored/stored-grants.ts). */
export const GRANTED = 'bellwether.io/Granted'

const text = z
  .string()
  .nullish()
  .transform((it) => it ?? '')
const condition = z
  .object({
    type: z.string(),
    status: z.string(),
    reason: text,
    message: text,
    lastTransitionTime: text,
  })
  .transform(({ status, lastTransitionTime, ...rest }) => ({
    ...rest,
    isTrue: status === 'True',
    /** RFC 3339, or ''. */
    since: lastTransitionTime,
  }))
const schema = z.object({ status: z.object({ conditions: z.array(z.unknown()) }) })

/** Returns undefined if the object does not have the condition. */
export const findCondition = (
  object: unknown,
  type: string,
): z.infer<typeof condition> | undefined =>
  (schema.safeParse(object).data?.status.conditions ?? [])
    .flatMap((it) => condition.safeParse(it).data ?? [])
    .find((it) => it.type === type)
