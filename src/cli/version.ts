/** `version`: releases of the plugin, Kubernetes, controller and speakers. */
import manifest from '../../package.json' with { type: 'json' }
import { PODS } from '../ports/resources.ts'
import { parseSnapshotObjects } from '../report/snapshot/snapshot.ts'
import { table } from '../report/text/text.ts'
import { tryList, tryRead } from './api-reads.ts'
import type { Options } from './arguments.ts'
import type { CommandResult } from './command-result.ts'
import { connectToInstallation } from './find-installation.ts'
import { CliError, EXIT_OK } from './exit-codes.ts'

export async function readVersions(options: Options): Promise<CommandResult> {
  const data = { plugin: manifest.version, ...(await readClusterVersions(options)) }
  const text = [table(['COMPONENT', 'RELEASE'], Object.entries(data))]
  return { data, text, exitCode: EXIT_OK }
}

/** Returns the error as a value: the plugin's own version is known without a cluster. */
async function readClusterVersions(options: Options): Promise<Record<string, string>> {
  try {
    const { cluster, metallbNamespace: namespace } = await connectToInstallation(options)
    const [kubernetes, pods] = await Promise.all([
      tryRead('get the version of Kubernetes', () => cluster.version()),
      tryList(cluster, PODS, { namespace }).then((list) => parseSnapshotObjects('pods', list)),
    ])
    const images = (component: string) => {
      if (pods.unavailable !== undefined) return pods.unavailable
      const all = pods.value.filter((pod) => pod.component === component)
      return [...new Set(all.flatMap((pod) => pod.images))].join(', ') || 'none'
    }
    return {
      kubernetes: kubernetes.unavailable ?? `${kubernetes.value}`,
      controller: images('controller'),
      speaker: images('speaker'),
    }
  } catch (error) {
    if (error instanceof CliError) return { cluster: error.message }
    throw error
  }
}
