/**
 * docs/reference/annotations.md: the table of annotations, and the labels from the comments above their constants, such as
 * "Label of a ServiceL2Status: announcing node."
 */
import { globSync } from 'node:fs'
import { compareText } from '../../src/core/compare.ts'
import { isStrictKind } from '../../src/core/config/annotation-problems.ts'
import {
  CLASSES,
  PERCENTAGES,
  RANGES,
  RETENTION,
  SHARING_GUARD,
} from '../../src/core/config/annotation-values.ts'
import type { ValueType } from '../../src/core/config/annotation-values.ts'
import { ANNOTATION_ROWS, isOfOpenElb } from '../../src/core/config/annotations.ts'
import { page, table } from './markdown.ts'

const LABEL =
  /\/\*\*\s(?: \* )?Label (of|that users set on) an? (\w+): ((?:(?!\*\/)[^])+)\*\/\n(?:export )?const \w+ =\s+'([^']+)'/g

interface Key {
  readonly kind: string
  readonly type: 'annotation' | 'label'
  readonly key: string
  readonly meaning: string
  readonly ifWrong?: string | undefined
  readonly isWritten: boolean
}

const labelsIn = (text: string): Key[] =>
  [...text.matchAll(LABEL)].map(([, relation, kind = '', comment = '', key = '']) => {
    const meaning = comment
      .replace(/\n \* /g, ' ')
      .trim()
      .replace(/\.$/, '')
    return { kind, type: 'label', key, meaning, isWritten: relation === 'of' }
  })

/** In a warning, these effects follow the wrong value. The table has no such context. */
const EFFECTS = new Map<ValueType<unknown>, string>([
  [CLASSES, 'Quotes and brackets are ignored, and the classes between them apply'],
  [PERCENTAGES, 'Valid percentages apply. If there are none, the pool gets no warning'],
  [RANGES, 'Valid entries apply. Earlier reservations last until the controller restarts'],
  [RETENTION, 'No further addresses are retained. Those already retained stay until they expire'],
  [SHARING_GUARD, 'It counts as "true", but a recreated Service still gets its retained address'],
])

const describeEffect = (kind: string, value: ValueType<unknown>): string | undefined =>
  isStrictKind(kind) ? 'The object is invalid' : (EFFECTS.get(value) ?? value.ifWrong?.effect)

const listAnnotations = (): Key[] =>
  ANNOTATION_ROWS.flatMap(([key, { kinds, value, meaning, formerKey, isWritten = false }]) =>
    kinds.flatMap((kind): Key[] => {
      const ifWrong = describeEffect(kind, value)
      const row = { kind, type: 'annotation', key, meaning, ifWrong, isWritten } as const
      if (formerKey === undefined) return [row]
      const former = `former name of \`${key}\`, used if that one is absent`
      return [row, { ...row, key: formerKey, meaning: former }]
    }),
  )

const toCells = ({ kind, type, key, meaning }: Key) => [kind, `${type} \`${key}\``, meaning]

export function annotationPage(read: (path: string) => string): string {
  const files = globSync('src/**/*.ts', { cwd: new URL('../../', import.meta.url) }).sort()
  const labels = files.filter((it) => !it.endsWith('.test.ts')).flatMap((it) => labelsIn(read(it)))
  const keys = [...listAnnotations(), ...labels].sort((a, b) =>
    compareText(toCells(a).join(), toCells(b).join()),
  )
  const head = ['object', 'key', 'meaning']
  const userTable = (ofOpenElb: boolean) =>
    table(
      [...head, 'if the value is wrong'],
      keys
        .filter(({ key, isWritten }) => !isWritten && isOfOpenElb(key) === ofOpenElb)
        .map((it) => [...toCells(it), it.ifWrong ?? '']),
    )
  return page(
    'Annotations and labels',
    'the table in src/core/config/annotations.ts, and the comments above the constants of labels',
    '## Set by users',
    'The prefix `metallb.universe.tf/` is deprecated, and an event reports it. For wrong values and keys, see docs/addresses.md#wrong-annotations.',
    userTable(false),
    '### Values',
    table(
      ['value', 'accepted'],
      [
        ['on', '`true`, `t`, `1`, `yes`, `y`, `on`, `enable`, `enabled`, also in upper case'],
        ['off', '`false`, `f`, `0`, `no`, `n`, `off`, `disable`, `disabled`, also in upper case'],
        [
          'duration',
          'numbers with the units `d`, `h`, `m` or `min`, and `s`, such as `10min` or `1d12h`',
        ],
      ],
    ),
    'On an advertisement or a BGPPeer, write `"true"` or `"false"`.',
    '## Written by Bellwether',
    table(head, keys.filter(({ isWritten }) => isWritten).map(toCells)),
    '## Of OpenELB',
    'Only with `--openelb` (docs/openelb.md).',
    userTable(true),
  )
}
