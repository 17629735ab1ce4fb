/** `convert openelb`: prints the objects of OpenELB as objects of `metallb.io`. */
import { sourceOf } from '../../core/openelb/managed-objects.ts'
import { convertOpenElb } from './checks/convert.ts'
import type { Options } from '../arguments.ts'
import type { CommandResult } from '../command-result.ts'
import { connectToInstallation } from '../find-installation.ts'
import { CliError, EXIT_OK, EXIT_PROBLEM, EXIT_USAGE } from '../exit-codes.ts'
import { readFromCluster, readFromFiles } from './objects.ts'
import { formatConversion } from './yaml.ts'

export async function convert(options: Options): Promise<CommandResult> {
  const { filenames, metallbNamespace: namespace } = options
  const { openElb, snapshot, existing, leftOut, notes } =
    filenames.length === 0
      ? await readFromCluster(await connectToInstallation(options))
      : await readFromFiles(filenames, namespace)
  if (Object.values(openElb).every((objects: readonly unknown[]) => objects.length === 0)) {
    if (leftOut.length > 0) throw new CliError(EXIT_PROBLEM, leftOut.join('\n'))
    const place = filenames.join(', ') || 'the cluster'
    throw new CliError(EXIT_USAGE, `no Eip, BgpConf or BgpPeer in ${place}`)
  }
  if (Object.values(existing).some((objects) => objects.some((it) => sourceOf(it) !== undefined))) {
    const message =
      'the controller has already written the objects of metallb.io: run "kubectl bellwether adopt" instead'
    throw new CliError(EXIT_PROBLEM, message)
  }
  const conversion = convertOpenElb(openElb, snapshot, existing)
  const isComplete =
    leftOut.length === 0 &&
    conversion.services.every(({ change }) => change === 'requests') &&
    conversion.translations.every(({ notes }) => notes.every(({ effect }) => effect !== 'invalid'))
  return {
    data: { ...conversion, leftOut, notes },
    text: [],
    document: formatConversion(conversion, snapshot.namespace, snapshot.services.length > 0, [
      ...leftOut,
      ...notes,
    ]),
    exitCode: isComplete ? EXIT_OK : EXIT_PROBLEM,
  }
}
