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
import { connect } from './connection.ts'
import { CliError, EXIT_OK, EXIT_PROBLEM, EXIT_USAGE } from './exit-codes.ts'
import { findConfigs, findHidden } from './legacy-configs.ts'
import type { FoundConfig } from './legacy-configs.ts'
import { readObjectFiles } from './object-files.ts'

export async function convertMetallb(options: Options): Promise<CommandResult> {
  const { filenames, metallbNamespace: namespace } = options
  const objects =
    filenames.length > 0 ? await readObjectFiles(filenames, true) : await readCluster(options)
  const { place, config } = selectConfig(objects, filenames.join(', ') || `namespace ${namespace}`)
  const aliases = objects.filter(({ kind }) => kind === 'Community')
  const { objects: translated, notes, problems } = translateLegacyConfig(config, namespace, aliases)
  if (problems.length > 0) {
    const lines = problems.map((problem) => (place === '' ? problem : `${place}: ${problem}`))
    throw new CliError(EXIT_PROBLEM, lines.join('\n'))
  }
  const comments = notes.map((note) => `# ${replaceControlCharacters(note)}\n`).join('')
  return {
    data: { objects: translated, notes },
    text: [],
    document: comments + translated.map((object) => stringify(object, KUBECTL_YAML)).join('---\n'),
    exitCode: EXIT_OK,
  }
}

/** Reads the AddressPools of MetalLB 0.13, which ignored the ConfigMap, or else the ConfigMap of earlier versions. */
async function readCluster(options: Options): Promise<readonly KubeObject[]> {
  const { cluster, metallbNamespace: namespace } = connect(options)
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
  return requireAll([pools]).flat()
}

function selectConfig(objects: readonly KubeObject[], place: string): FoundConfig {
  const configs = findConfigs(objects)
  const [first] = configs
  if (first && configs.every(({ config }) => isDeepStrictEqual(config, first.config))) return first
  const message = `expected one ConfigMap with the key "config", values with configInline, or AddressPools in ${place}, got ${configs.length}`
  const details = first ? configs.map((it) => it.place) : findHidden(objects).slice(0, 5)
  throw new CliError(EXIT_USAGE, [message, ...details].join('\n'))
}
