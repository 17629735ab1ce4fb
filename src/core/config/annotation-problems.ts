/** Finds the wrong values and misspelled keys among the annotations of an object: Kubernetes accepts any. */
import * as z from 'zod'
import { findClose, toWord } from '../closest.ts'
import {
  ADDRESS_COUNT,
  ALLOW_SHARED_IP,
  ANNOTATION_ROWS,
  LOAD_BALANCER_IPS,
  checkAnnotation,
  findKeyInUse,
  isOfOpenElb,
  readAnnotation,
} from './annotations.ts'
import type { AnnotationKey } from './annotations.ts'
import type { ConfigProblem } from './config-problem.ts'
import { labels } from './crd/schema.ts'
import type { Labels } from './label-selector.ts'

export interface AnnotationProblem {
  /** As written. */
  readonly key: string
  /** `expected …, got …`, or `unknown annotation`. */
  readonly message: string
  /** What holds until the value is corrected. Absent: the key is unknown, so it has no effect. */
  readonly effect?: string
  /** Key that the user probably meant. */
  readonly suggestion?: string
  /** The key is that of a label. */
  readonly isLabel?: true
}

export const findAnnotationProblems = (
  kind: string,
  annotations: Labels,
): readonly AnnotationProblem[] => [
  ...findUnknownKeys(kind, annotations),
  ...findWrongValues(kind, annotations),
  ...(kind === 'Service' ? findUnusedCount(annotations) : []),
]

/** Returns the message with the effect. */
export const describeAnnotationProblem = ({ message, effect }: AnnotationProblem): string =>
  effect === undefined ? message : `${message}. ${effect}`

export const annotationPath = (key: string): string => `metadata.annotations["${key}"]`

/** On these kinds, a wrong value is an error, as in the spec: released speakers refuse the configuration with it. */
export const isStrictKind = (kind: string): boolean =>
  ['L2Advertisement', 'BGPAdvertisement', 'BGPPeer'].includes(kind)

/** Returns the problems that do not make the object invalid. */
const findAnnotationWarnings = (kind: string, annotations: Labels): readonly AnnotationProblem[] =>
  isStrictKind(kind)
    ? findUnknownKeys(kind, annotations)
    : findAnnotationProblems(kind, annotations)

const annotated = z.object({
  metadata: z.object({ name: z.string().default(''), labels, annotations: labels }),
})

/** The same for an object of the API server, with its labels. */
export function findObjectWarnings(kind: string, object: unknown): readonly ConfigProblem[] {
  const {
    name = '',
    annotations = {},
    labels = {},
  } = annotated.safeParse(object).data?.metadata ?? {}
  return [
    // The options of a pool depend on its addresses (parse/pool-annotations.ts).
    ...(kind === 'IPAddressPool' ? [] : findAnnotationWarnings(kind, annotations)),
    ...findMisplacedLabels(kind, labels, annotations),
  ].map((problem) => ({
    object: `${kind}/${name}`,
    path: problem.isLabel ? `metadata.labels["${problem.key}"]` : annotationPath(problem.key),
    message: describeAnnotationProblem(problem),
    transient: false,
  }))
}

/** Returns the labels that have the key of an annotation. Beside the annotation itself, such a label is for selectors. */
export const findMisplacedLabels = (
  kind: string,
  labels: Labels,
  annotations: Labels,
): readonly AnnotationProblem[] =>
  Object.keys(labels)
    .filter((key) => belongsOn(kind, key) && !Object.hasOwn(annotations, key))
    // OpenELB copies its annotations to labels.
    .filter((key) => !isOfOpenElb(key) && !ROW_BY_KEY.get(key)?.isWritten)
    .map((key) => ({ key, message: 'must be an annotation, not a label', isLabel: true }))

const ROWS_BY_KIND = Map.groupBy(
  ANNOTATION_ROWS.flatMap(([key, row]) => row.kinds.map((kind) => ({ key, row, kind }))),
  ({ kind }): string => kind,
)

export const keysOfKind = (kind: string): readonly AnnotationKey[] =>
  ROWS_BY_KIND.get(kind)?.map(({ key }) => key) ?? []

export const findWrongValues = (kind: string, annotations: Labels): readonly AnnotationProblem[] =>
  (ROWS_BY_KIND.get(kind) ?? []).flatMap(({ key, row }) =>
    checkAnnotation(annotations, key, isStrictKind(kind)).map((message) => ({
      key: findKeyInUse(annotations, key),
      message,
      effect: row.value.ifWrong?.effect ?? '',
    })),
  )

function findUnusedCount(annotations: Labels): readonly AnnotationProblem[] {
  const count = readAnnotation(annotations, ADDRESS_COUNT)
  if (typeof count !== 'number' || count === 1) return []
  if (!readAnnotation(annotations, ALLOW_SHARED_IP)) return []
  const message = `expected 1 together with ${ALLOW_SHARED_IP}, got "${count}"`
  return [
    {
      key: ADDRESS_COUNT,
      message,
      effect: 'A Service with a sharing key gets no additional addresses',
    },
  ]
}

const ROW_BY_KEY = new Map(
  ANNOTATION_ROWS.flatMap(([key, row]) =>
    [key, row.formerKey ?? key].map((it) => [it, row] as const),
  ),
)
/** The keys of OpenELB differ only in their prefixes, and it has more than the table. */
const SUGGESTED = ANNOTATION_ROWS.filter(([key, row]) => !row.isWritten && !isOfOpenElb(key)).map(
  ([key]) => key,
)

const nameOf = (key: string): string => key.slice(key.indexOf('/') + 1)

const OUR_PREFIX = /^(?:metallb\.io|metallb\.universe\.tf|bellwether\.io)\//
/** One of our names without a prefix, or with a wrong one, such as `metallb/address-pool`. */
const WRONG_PREFIX = new RegExp(
  `^(?:(?:metal+b|bel+wea?ther)[^/]*/)?(?:${SUGGESTED.map(nameOf).join('|')})$`,
  'i',
)
/** Requests to Cilium or kube-vip, with our keys for them. People who come from there expect an effect. */
const OF_OTHERS = new Map([
  ['lbipam.cilium.io/ips', LOAD_BALANCER_IPS],
  ['io.cilium/lb-ipam-ips', LOAD_BALANCER_IPS],
  ['kube-vip.io/loadbalancerIPs', LOAD_BALANCER_IPS],
  ['lbipam.cilium.io/sharing-key', ALLOW_SHARED_IP],
  ['io.cilium/lb-ipam-sharing-key', ALLOW_SHARED_IP],
])

const isMeantForUs = (key: string): boolean =>
  OUR_PREFIX.test(key) || WRONG_PREFIX.test(key) || OF_OTHERS.has(key)

/** Returns false for the annotations of other programs. */
export const isRelevantKey = (key: string): boolean => isMeantForUs(key) || isOfOpenElb(key)

/** An object can have thousands: the first ones are enough. */
const MAX_UNKNOWN = 10

export const findUnknownKeys = (kind: string, annotations: Labels): readonly AnnotationProblem[] =>
  Object.keys(annotations)
    .filter((key) => (ROW_BY_KEY.has(key) ? !belongsOn(kind, key) : isMeantForUs(key)))
    .slice(0, MAX_UNKNOWN)
    .map((key) => describeUnknown(kind, key))

const belongsOn = (kind: string, key: string): boolean =>
  ROW_BY_KEY.get(key)?.kinds.some((it) => it === kind) === true

function describeUnknown(kind: string, key: string): AnnotationProblem {
  const meant = ROW_BY_KEY.has(key) ? key : (OF_OTHERS.get(key) ?? findMeantKey(key))
  if (meant === undefined) return { key, message: 'unknown annotation' }
  if (belongsOn(kind, meant)) {
    return { key, message: `unknown annotation, did you mean ${meant}?`, suggestion: meant }
  }
  const kinds = ROW_BY_KEY.get(meant)?.kinds.join(' or ')
  return { key, message: `unknown annotation of this kind: ${meant} belongs on the kind ${kinds}` }
}

/** Shorter parts are in many names by chance. */
const MIN_PART_LENGTH = 3

/** Returns the key with a similar name, or the only one whose name begins or ends with this one. */
function findMeantKey(key: string): string | undefined {
  const word = toWord(nameOf(key))
  const hasPart = (name: string) => name.startsWith(word) || name.endsWith(word)
  const longer =
    word.length < MIN_PART_LENGTH ? [] : SUGGESTED.filter((it) => hasPart(toWord(nameOf(it))))
  // Of several, only one that lacks at most a letter is certain.
  if (longer.length > 1) return longer.find((it) => toWord(nameOf(it)).length <= word.length + 1)
  const close = findClose(word, SUGGESTED.map(nameOf))
  return longer[0] ?? SUGGESTED.find((it) => nameOf(it) === close)
}
