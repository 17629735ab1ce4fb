/** Lists the mistakes that a user can make with one field or one object, and draws what happens until they are taken back. */
import { ADDRESS_POOL } from '../../../../src/core/config/annotations.ts'
import {
  CUSTOM_RESOURCE_DEFINITIONS,
  ENDPOINT_SLICES,
  IP_ADDRESS_POOLS,
  NAMESPACES,
  NODES as NODE_OBJECTS,
  SERVICES,
} from '../../../../src/ports/resources.ts'
import type { Resource } from '../../../../src/ports/cluster.ts'
import { Dice } from '../search/dice.ts'
import { EXAMPLES, NODES } from './examples.ts'
import type { Example } from './examples.ts'
import { listFields, listOpenElbFields } from './fields.ts'
import type { Field } from './fields.ts'
import { OPENELB_EXAMPLES, OPENELB_VALUES } from './openelb-examples.ts'
import { listEdits } from './single-edits.ts'
import type { Edit } from './single-edits.ts'
import { VALUES, isEditable } from './values.ts'

export interface Mistake {
  /** `Service spec.type of web: "ClusterIP"`, or `rename IPAddressPool main`. */
  readonly name: string
  /** All objects before the mistake. */
  readonly examples: readonly Example[]
  readonly edits: readonly Edit[]
  readonly undo: readonly Edit[]
}

export type Interlude =
  | { readonly do: 'wait'; readonly ms: number }
  | { readonly do: 'newLeader' | 'update' }
  | { readonly do: 'reboot'; readonly node: string }

export interface Course {
  /** This node is cordoned from before the mistake until it is taken back. */
  readonly cordoned?: string
  readonly hasSparePool?: boolean
  /** The routers accept only the sessions that they had before the mistake. */
  readonly hasStrictRouters?: boolean
  readonly interludes: readonly Interlude[]
  /** A rename has two steps. In these phases, the deletion comes first. */
  readonly deletesFirst?: readonly ('edits' | 'undo')[]
  /** Between the two steps. */
  readonly gapMs?: number
}

export const listMistakes = (): Mistake[] => [
  ...listWrongValues(listFields(), EXAMPLES, VALUES),
  ...listWrongObjects(EXAMPLES, [NAMESPACES]),
  ...listWrongValues(listOpenElbFields(), OPENELB_EXAMPLES, OPENELB_VALUES),
  ...listWrongObjects(OPENELB_EXAMPLES, [
    NAMESPACES,
    NODE_OBJECTS,
    ENDPOINT_SLICES,
    CUSTOM_RESOURCE_DEFINITIONS,
  ]),
]

const listWrongValues = (
  fields: readonly Field[],
  examples: readonly Example[],
  table: typeof VALUES,
): Mistake[] =>
  fields
    .filter(isEditable)
    .flatMap((field) => {
      const values = table[field.name]
      // Only the Service of the pool `other` can move to another pool.
      const isPool = field.kind === IP_ADDRESS_POOLS.kind && !values?.of
      const all = isPool ? [values, { ...values, of: 'other' }] : [values]
      return all.map((it) => ({ field, ...listEdits(field, examples, it) }))
    })
    .flatMap(({ field, edits, undo }) =>
      edits.map((edit) => ({
        name: `${field.name} of ${edit.example.object.metadata.name}: ${JSON.stringify(edit.value)}`,
        examples,
        edits: [edit],
        undo: [undo],
      })),
    )

/** The deletion of a namespace or a definition is that of many objects, so they are among `skipped`. A node has the name of its speaker. */
const listWrongObjects = (examples: readonly Example[], skipped: readonly Resource[]): Mistake[] =>
  examples
    .filter(({ resource }) => !skipped.includes(resource))
    .flatMap((example) => {
      const { resource, object } = example
      const name = `${resource.kind} ${object.metadata.name}`
      const metadata = { ...object.metadata, name: `${object.metadata.name}-renamed` }
      const renamed = { resource, object: { ...object, metadata, status: undefined } }
      const deletion = {
        name: `delete ${name}`,
        examples,
        edits: [remove(example)],
        undo: [create(example)],
      }
      const renaming = {
        name: `rename ${name}`,
        examples,
        edits: [create(renamed), remove(example)],
        undo: [create(example), remove(renamed)],
      }
      return resource === NODE_OBJECTS ? [deletion] : [deletion, renaming]
    })

const remove = (example: Example): Edit => ({ example, path: [], value: undefined })

/** A manifest has no status. A Service that names no pool needs it, because its pool assigns nothing by itself. */
function create(example: Example): Edit {
  const { resource, object } = example
  const namesPool = resource === SERVICES && object.metadata.annotations?.[ADDRESS_POOL]
  return { example, path: [], value: namesPool ? { ...object, status: undefined } : object }
}

/** Around the grace of the controller, and the timers of a minute and of ten. */
const WAITS_S = [1, 4, 6, 20, 70, 200, 700, 3 * 3600]
const LONGEST_S = 23 * 3600

export function drawCourse(seed: number): Course {
  const dice = new Dice(seed)
  const events = dice.some<Interlude>(
    [{ do: 'newLeader' }, { do: 'update' }, { do: 'reboot', node: dice.pick(NODES) }],
    0.4,
  )
  const wait = (seconds: number): Interlude => ({ do: 'wait', ms: seconds * 1000 })
  const steps = dice.shuffle(dice.chance(0.3) ? [...events, wait(LONGEST_S)] : events)
  const short = WAITS_S.filter((it) => steps.length === events.length || it < 3600)
  return {
    ...(dice.chance(0.25) && { cordoned: dice.pick(NODES) }),
    hasSparePool: dice.chance(0.5),
    interludes: [wait(dice.pick(short)), ...steps.flatMap((it) => [it, wait(dice.pick([1, 6]))])],
    hasStrictRouters: dice.chance(0.5),
    deletesFirst: dice.some(['edits', 'undo'] as const, 0.5),
    gapMs: dice.pick([0, 1000, 10_000]),
  }
}
