/** Reads kubeconfig files by the rules of client-go. client-node ignores or rejects parts of them. */
import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import * as z from 'zod'
import { parseYaml } from '../../adapters/yaml.ts'
import { listOf } from '../../core/config/crd/schema.ts'

/** Null and an empty text are like an absent field. */
const text = z
  .string()
  .nullish()
  .transform((it) => it || undefined)
const flag = z
  .boolean()
  .nullish()
  .transform((it) => it === true)
const orEmpty = <T extends z.ZodType>(schema: T) => z.preprocess((it) => it ?? {}, schema)

const clusterSchema = z.object({
  server: text,
  'tls-server-name': text,
  'insecure-skip-tls-verify': flag,
  'certificate-authority': text,
  'certificate-authority-data': text,
  'proxy-url': text,
  extensions: listOf(z.object({ name: z.string(), extension: z.unknown() })),
})

const execSchema = z.object({
  apiVersion: z.string(),
  command: z.string(),
  args: listOf(z.string()),
  env: listOf(z.object({ name: z.string(), value: z.string() })),
  installHint: text,
  interactiveMode: z.enum(['Never', 'IfAvailable', 'Always']).nullish(),
  provideClusterInfo: flag,
})

const userSchema = z.object({
  'client-certificate': text,
  'client-certificate-data': text,
  'client-key': text,
  'client-key-data': text,
  token: text,
  tokenFile: text,
  username: text,
  password: text,
  as: text,
  'as-uid': text,
  'as-groups': listOf(z.string()),
  'as-user-extra': orEmpty(z.record(z.string(), z.array(z.string()))),
  'auth-provider': z
    .object({ name: z.string(), config: z.record(z.string(), z.unknown()).nullish() })
    .nullish(),
  exec: execSchema.nullish(),
})

const contextSchema = z.object({ cluster: text, user: text, namespace: text })

const fileSchema = orEmpty(
  z.object({
    clusters: listOf(z.object({ name: z.string(), cluster: orEmpty(clusterSchema) })),
    users: listOf(z.object({ name: z.string(), user: orEmpty(userSchema) })),
    contexts: listOf(z.object({ name: z.string(), context: orEmpty(contextSchema) })),
    'current-context': text,
  }),
)

export type ClusterEntry = z.infer<typeof clusterSchema>
export type UserEntry = z.infer<typeof userSchema>
export type ContextEntry = z.infer<typeof contextSchema>
export type ExecConfig = z.infer<typeof execSchema>

export interface Kubeconfig {
  readonly clusters: ReadonlyMap<string, ClusterEntry>
  readonly users: ReadonlyMap<string, UserEntry>
  readonly contexts: ReadonlyMap<string, ContextEntry>
  readonly currentContext: string
}

/** Merges the files: of entries with the same name, the first one wins. */
export function readKubeconfig(paths: readonly string[]): Kubeconfig {
  const files = paths.map(readFile)
  const merge = <T>(
    entriesOf: (file: (typeof files)[number]) => readonly (readonly [string, T])[],
  ) => new Map(files.flatMap(entriesOf).toReversed())
  return {
    clusters: merge((file) => file.clusters.map((it) => [it.name, it.cluster])),
    users: merge((file) => file.users.map((it) => [it.name, it.user])),
    contexts: merge((file) => file.contexts.map((it) => [it.name, it.context])),
    currentContext: files.map((it) => it['current-context']).find(Boolean) ?? '',
  }
}

function parseFile(path: string, content: Uint8Array): unknown {
  try {
    return parseYaml(content)
  } catch (error) {
    throw new Error(`${path}: ${(error as Error).message}`, { cause: error })
  }
}

/** Paths in the result are absolute: they are relative to the folder of the file. */
function readFile(path: string) {
  const result = fileSchema.safeParse(parseFile(path, readFileSync(path)))
  if (!result.success) throw new Error(`${path}: ${z.prettifyError(result.error)}`)
  const absolute = (file: string | undefined) => file && resolve(dirname(path), file)
  for (const { cluster } of result.data.clusters) {
    cluster['certificate-authority'] = absolute(cluster['certificate-authority'])
  }
  for (const { user } of result.data.users) {
    for (const key of ['client-certificate', 'client-key', 'tokenFile'] as const) {
      user[key] = absolute(user[key])
    }
    // A command without a slash is searched in PATH.
    if (user.exec?.command.includes('/'))
      user.exec.command = resolve(dirname(path), user.exec.command)
  }
  return result.data
}
