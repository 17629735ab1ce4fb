/** Prints a conversion as YAML for `kubectl apply`, with the notes as comments. */
import { Document, isMap, isScalar } from 'yaml'
import { KUBECTL_YAML } from '../../adapters/yaml.ts'
import type { Note, TranslatedObject, Translation } from '../../core/openelb/translation.ts'
import type { AffectedService } from './checks/affected-services.ts'
import type { Conversion } from './checks/convert.ts'
import { replaceControlCharacters, wrap } from '../../report/text/text.ts'

const MAX_WIDTH = 100

/**
 * `namespace`: that of Bellwether. `hasServices`: false if the Services of the cluster are unknown. `fileNotes`: about
 * the input, such as why objects are not converted.
 */
export function formatConversion(
  { translations, services }: Conversion,
  namespace: string,
  hasServices: boolean,
  fileNotes: readonly string[],
): string {
  const header = [
    ...fileNotes.flatMap((it) => [it, '']),
    ...(hasServices ? describeServices(services) : [SERVICES_UNKNOWN, '']),
    ...translations
      .filter(({ objects, notes }) => objects.length === 0 && notes.length > 0)
      .flatMap(({ kind, name, notes }) => [`${kind}/${name}:`, ...notes.map(describeNote), '']),
  ]
  const documents = translations.flatMap((translation) => formatObjects(translation, namespace))
  // Without the empty line at the end.
  return [...(header.length > 0 ? [toComment(header.slice(0, -1))] : []), ...documents].join(
    '---\n',
  )
}

const SERVICES_UNKNOWN =
  'The effects on Services are unknown: without --filename, the command also reads the Services of the cluster.'

/** Sections of the list of Services, in the order in which users need them. */
const SECTIONS: readonly (readonly [AffectedService['change'], string])[] = [
  [
    'loses',
    'These Services will lose their address. Run the commands, if any, before you apply the objects:',
  ],
  ['shares', 'These Services share an address. Run the commands before you apply the objects:'],
  [
    'gains',
    'These Services have no address and will get one. To prevent it, change their type to NodePort before you apply the objects:',
  ],
  [
    'requests',
    'These Services request a pool or an address from OpenELB. To keep the requests, run the commands after you have applied the objects:',
  ],
]

const describeServices = (services: readonly AffectedService[]): string[] =>
  SECTIONS.flatMap(([change, title]) => {
    const affected = services.filter((it) => it.change === change)
    if (affected.length === 0) return []
    return [title, ...affected.flatMap(describeService), '']
  })

const describeService = (affected: AffectedService): readonly string[] => {
  const { service, addresses, change, reason, command } = affected
  // The title gives the reason for all others.
  const text = change === 'loses' ? [`- ${service} (${addresses.join(', ')}): ${reason}`] : []
  return [...text, ...(command === undefined ? [] : [command])]
}

const describeNote = ({ path, message }: Note): string =>
  path === '' ? message : `${path}: ${message}`

function formatObjects({ kind, name, objects, notes }: Translation, namespace: string): string[] {
  const documents = objects.map(
    (object) => new Document(addNamespace(object, namespace), KUBECTL_YAML),
  )
  const unplaced: Note[] = []
  for (const note of notes) {
    const [key] = documents.flatMap((document) => findKey(document, note.at) ?? [])
    const lines = wrap(replaceControlCharacters(describeNote(note)), MAX_WIDTH)
    const comment = lines.map((line) => ` ${line}`).join('\n')
    if (key) key.commentBefore = [key.commentBefore, comment].filter(Boolean).join('\n')
    else unplaced.push(note)
  }
  return documents.map((document, index) => {
    const comments = index === 0 ? unplaced.map(describeNote) : []
    return toComment([`${kind}/${name}`, ...comments]) + document.toString({ lineWidth: 0 })
  })
}

const addNamespace = (object: TranslatedObject, namespace: string): object => ({
  ...object,
  metadata: { ...object.metadata, namespace },
})

/** Returns the key of a field, to which a comment can be added. */
function findKey(document: Document, path: string | undefined) {
  const fields = path?.split('.') ?? []
  const parent = document.getIn(fields.slice(0, -1), true)
  if (!isMap(parent)) return undefined
  const keys = parent.items.map(({ key }) => key).filter((key) => isScalar(key))
  return keys.find(({ value }) => value === fields.at(-1))
}

/** Commands are not wrapped: users copy them. */
const toComment = (lines: readonly string[]): string =>
  lines
    .map(replaceControlCharacters)
    .flatMap((line) => (line.startsWith('kubectl ') ? [line] : wrap(line, MAX_WIDTH)))
    .map((line) => `${`# ${line}`.trimEnd()}\n`)
    .join('')
