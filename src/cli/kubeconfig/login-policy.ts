/**
 * The credential plugin policy in kubectl's preferences, which limits the commands that a kubeconfig can run. kubectl does not
 * apply it to its plugins. https://kubernetes.io/docs/reference/kubectl/kuberc/
 */
import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, delimiter, isAbsolute, join, normalize, resolve } from 'node:path'
import * as z from 'zod'
import { parseYamlDocuments } from '../../adapters/yaml.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** kubectl 1.35 calls the field `name`. */
const entry = z
  .object({ command: z.string().nullish(), name: z.string().nullish() })
  .transform(({ command, name }) => command || name || '')
  .refine((it) => normalize(it) === it, 'expected a command, or a path in its shortest form')

const policySchema = z
  .object({
    credentialPluginPolicy: z.enum(['', 'AllowAll', 'DenyAll', 'Allowlist']).nullish(),
    credentialPluginAllowlist: z.array(entry).nullish(),
  })
  .refine(
    (it) => (it.credentialPluginPolicy === 'Allowlist') === Boolean(it.credentialPluginAllowlist),
    'expected credentialPluginAllowlist with the policy Allowlist, and with no other',
  )

/**
 * Returns the command to run. With an allowlist, that is the file that was checked, because a kubeconfig can set another PATH.
 * Throws if the policy forbids the command, or cannot be read.
 */
export function permitCommand(command: string, env: Environment = process.env): string {
  const named = env['KUBERC']
  const path = named || join(homedir(), '.kube', 'kuberc')
  if (named === 'off' || (!named && !existsSync(path))) return command
  let permitted = command
  for (const { credentialPluginPolicy, credentialPluginAllowlist } of readPolicies(path)) {
    if (credentialPluginPolicy === 'DenyAll')
      throw new Error(`credentialPluginPolicy is DenyAll in ${path}`)
    if (!credentialPluginAllowlist) continue
    const file = findExecutable(command, env)
    if (file === undefined) throw new Error('there is no such program')
    if (!credentialPluginAllowlist.some((it) => findExecutable(it, env) === file))
      throw new Error(`credentialPluginAllowlist lacks ${file} in ${path}`)
    permitted = file
  }
  return permitted
}

/** A file can have a document for each version of kubectl. The user's version is unknown, so all of them count. */
function readPolicies(path: string): z.infer<typeof policySchema>[] {
  try {
    return parseYamlDocuments(readFileSync(path)).map((it) => policySchema.parse(it ?? {}))
  } catch (error) {
    const reason = error instanceof z.ZodError ? z.prettifyError(error) : (error as Error).message
    throw new Error(`cannot read the policy in ${path}: ${reason}`, { cause: error })
  }
}

/** Returns the absolute path. As in Go, links are not followed, and relative folders in PATH do not count. */
function findExecutable(command: string, env: Environment): string | undefined {
  const folders = (env['PATH'] ?? '').split(delimiter).filter((it) => isAbsolute(it))
  const files =
    basename(command) === command ? folders.map((it) => join(it, command)) : [resolve(command)]
  const endings = process.platform === 'win32' ? ['.exe', ''] : ['']
  return files.flatMap((file) => endings.map((it) => file + it)).find(isExecutable)
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK)
    return statSync(file).isFile()
  } catch {
    return false
  }
}
