/** The takeover of a `nodeAssigned` event as data: its message is for users only. */
import * as z from 'zod'
import { parseJson } from '../parse-json.ts'
import { TAKEOVER } from './annotations.ts'
import type { Labels } from './label-selector.ts'

const takeover = z.object({
  /** New owner. */
  node: z.string(),
  /** Same value as `status.takeover.cause` of a ServiceL2Status. A string, since later versions may add causes. */
  cause: z.string(),
  /** Previous owner, if known. */
  from: z.string().optional(),
  /** Maximum outage in ms. */
  outageMs: z.number().optional(),
  /** Only if the addresses of the Service can have different owners. At most 8, so that the annotation stays short. */
  addresses: z
    .array(z.string())
    .transform((all) => all.slice(0, 8))
    .optional(),
})
export type TakeoverAnnotation = z.infer<typeof takeover>

export const buildTakeoverAnnotation = (value: TakeoverAnnotation): Labels => ({
  [TAKEOVER]: JSON.stringify(takeover.parse(value)),
})

/** Longer than two names of nodes. Other users may create events, too. */
const MAX_LENGTH = 1024

/** Returns undefined if the annotation is missing or invalid. */
export function parseTakeoverAnnotation(annotations: Labels): TakeoverAnnotation | undefined {
  const text = annotations[TAKEOVER] ?? ''
  return text.length > MAX_LENGTH ? undefined : takeover.safeParse(parseJson(text)).data
}
