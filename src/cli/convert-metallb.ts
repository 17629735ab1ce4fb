/** `convert metallb`: prints the ConfigMap of MetalLB before 0.13 as objects of `metallb.io`. */
import { isDeepStrictEqual } from 'node:util'
import { stringify } from 'yaml'
import { KUBECTL_YAML } from '../adapters/yaml.ts'
import { translateLegacyConfig } from '../core/config/legacy/legacy-config.ts'
import type { KubeObject, Resource } from '../ports/cluster.ts'
import { ADDRESS_POOLS, COMMUNITIES, CONFIG_MAPS } from '../ports/resources.ts'
import { mapResult } from '../report/snapshot/read-result.ts'
import { replaceControlCharacters } from '../report/text/text.ts'
import { describePermission, requireAll, tryList, tryRead } from './api-reads.ts'
import type { Options } from './arguments.ts'
import type { CommandResult } from './command-result.ts'
import type { Connection } from './connection.ts'
import { connectToInstallation } from './find-installation.ts'
import { CliError, EXIT_OK, EXIT_PROBLEM, EXIT_USAGE } from './exit-codes.ts'
import { DOUBTFUL, findConfigs, findHidden, isConfig } from './legacy-configs.ts'
import type { FoundConfig } from './legacy-configs.ts'
import { readObjectFiles } from './object-files.ts'
import type { FileObject } from './object-files.ts'

export async function convertMetallb(options: Options): Promise<CommandResult> {
  const { filenames } = options
  const connection = filenames.length === 0 ? await connectToInstallation(options) : undefined
  const { metallbNamespace: namespace } = connection ?? options
  const objects = connection
    ? (await readCluster(connection)).map((object) => ({ file: '', object }))
    : await readObjectFiles(filenames, isConfig)
  const { selected, others } = selectConfig(
    objects,
    filenames.join(', ') || `namespace ${namespace}`,
  )
  const { place, config, error } = selected
  const aliases = objects.flatMap(({ object }) => (object.kind === 'Community' ? object : []))
  const { objects: translated, ...result } = translateLegacyConfig(config, namespace, aliases)
  const problems = error === undefined ? result.problems : [error]
  if (problems.length > 0) {
    const lines = problems.map((problem) => replaceControlCharacters(`${place}: ${problem}`))
    throw new CliError(EXIT_PROBLEM, lines.join('\n'))
  }
  const notes = [
    ...others.map((it) => `${it.place} is not converted: it differs from ${place}`),
    ...new Set(selected.notes),
    ...result.notes,
  ]
  const comments = notes.map((note) => `# ${replaceControlCharacters(note)}\n`).join('')
  return {
    data: { objects: translated, notes },
    text: [],
    document: comments + translated.map((object) => stringify(object, KUBECTL_YAML)).join('---\n'),
    exitCode: EXIT_OK,
  }
}

/** Reads the AddressPools of MetalLB 0.13, which ignored the ConfigMap, or else the ConfigMap of earlier versions. */
async function readCluster(connection: Connection): Promise<readonly KubeObject[]> {
  const { cluster, metallbNamespace: namespace } = connection
  const list = async (resource: Resource) =>
    // The items of a list have no kind.
    mapResult(await tryList(cluster, resource, { namespace }), (objects) =>
      objects.map((object) => ({ ...object, kind: resource.kind })),
    )
  const pools = await list(ADDRESS_POOLS)
  if (pools.value?.length) {
    return requireAll([pools, await list(COMMUNITIES)]).flat()
  }
  // MetalLB's manifest and its chart named it differently.
  for (const name of ['config', 'metallb']) {
    const permission = describePermission('get', CONFIG_MAPS, namespace, name)
    const read = () => cluster.get(CONFIG_MAPS, { namespace, name })
    const [object] = requireAll([await tryRead(permission, read)])
    if (object) return [object]
  }
  // With another name of the release, the chart named it RELEASE-metallb.
  return requireAll([pools, await list(CONFIG_MAPS)]).flat()
}

/** `others`: configurations of a lower rank that differ from the selected one. */
function selectConfig(objects: readonly FileObject[], place: string) {
  const all = findConfigs(objects).toSorted((a, b) => a.rank - b.rank)
  const [selected] = all
  const differs = ({ config }: FoundConfig) => !isDeepStrictEqual(config, selected?.config)
  const best = all.filter(({ rank }) => rank === selected?.rank)
  if (selected && !best.some(differs)) {
    return { selected, others: all.filter((it) => it.rank !== DOUBTFUL && differs(it)) }
  }
  const message = `expected one ConfigMap with the key "config", values with configInline, or AddressPools in ${place}, got ${best.length}`
  const details = selected ? best.map((it) => it.place) : findHidden(objects).slice(0, 5)
  throw new CliError(EXIT_USAGE, [message, ...details].join('\n'))
}
