/** Answers `__complete`, with names from the cluster. */
import { parseService } from '../core/config/kubernetes-objects.ts'
import { EIPS, IP_ADDRESS_POOLS, NAMESPACES, NODES, SERVICES, scopeOf } from '../ports/resources.ts'
import { parseArguments } from './arguments.ts'
import type { Options } from './arguments.ts'
import { findNextWord, findValueFlag, formatCompletions } from './completion.ts'
import type { CompletableCommand, Completion } from './completion.ts'
import { connect, loadKubeConfig } from './connection.ts'
import { connectToInstallation } from './find-installation.ts'
import type { NameKind } from './flags.ts'

/** The user waits after pressing Tab. */
const SHORT_TIMEOUT = ['--request-timeout', '2s']
const RESOURCES = { node: NODES, namespace: NAMESPACES, eip: EIPS, pool: IP_ADDRESS_POOLS }

/** `words`: those after `__complete`; the last one is the one to complete. */
export async function complete(
  words: readonly string[],
  commands: readonly CompletableCommand[],
): Promise<string> {
  const typed = words.at(-1) ?? ''
  const next = findNextWord(words, commands)
  if (typeof next !== 'string' || next === 'file') return formatCompletions(typed, next)
  // Flags such as --context select the cluster, except for one whose value is being typed.
  const finished = words.slice(0, findValueFlag(words.at(-2)) ? -2 : -1)
  const { options, problems } = parseArguments([...finished, ...SHORT_TIMEOUT])
  if (problems.length > 0) return formatCompletions(typed, [])
  try {
    const names = await readNames(next, options, typed)
    return formatCompletions(typed, names)
  } catch {
    // An error message would disturb the command line.
    return formatCompletions(typed, [])
  }
}

async function readNames(kind: NameKind, options: Options, typed: string): Promise<Completion[]> {
  if (kind === 'context') {
    return loadKubeConfig(options)
      .getContexts()
      .map(({ name }) => ({ value: name }))
  }
  const { cluster, namespace, metallbNamespace } =
    kind === 'pool' ? await connectToInstallation(options) : connect(options)
  if (kind !== 'service') {
    const resource = RESOURCES[kind]
    const objects = await cluster.list(resource, scopeOf(resource, metallbNamespace))
    return objects.map(({ metadata }) => ({ value: metadata.name }))
  }
  const qualified = typed.includes('/')
  const scope = qualified || namespace === undefined ? {} : { namespace }
  const objects = await cluster.list(SERVICES, scope)
  return objects
    .flatMap((object) => parseService(object) ?? [])
    .filter(({ type }) => type === 'LoadBalancer')
    .map(({ key, name, ingress }) => ({
      value: qualified ? key : name,
      ...(ingress.length > 0 && { description: ingress.join(', ') }),
    }))
}
