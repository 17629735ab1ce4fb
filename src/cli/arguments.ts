/** Parses the command line. */
import { parseArgs } from 'node:util'
import { parseGoDuration } from '../core/go-duration.ts'
import { FLAG_NAMES, OUTPUTS, flagSpec } from './flags.ts'
import type { FlagName } from './flags.ts'

export interface Invocation {
  /** '' if there is none. */
  readonly command: string
  readonly operands: readonly string[]
  readonly options: Options
  /** Wrong flags, one line each. With any, the command must not run. */
  readonly problems: readonly string[]
}

export type Options = Readonly<ReturnType<typeof toOptions>>

const MAX_WATCH_MS = 120_000

type GivenFlags = Partial<Record<FlagName, string | true>>

/** Separates flags with their values from other words. */
export const splitArguments = (argv: readonly string[]) =>
  parseArgs({
    args: [...argv],
    options: Object.fromEntries(
      FLAG_NAMES.map((name) => {
        const { value, short } = flagSpec(name)
        const type = value === undefined ? 'boolean' : 'string'
        return [name, short === undefined ? { type } : { type, short }]
      }),
    ),
    strict: false,
    allowPositionals: true,
    tokens: true,
  })

/** `argv`: the words after the plugin's name. Flags can precede or follow the command. */
export function parseArguments(argv: readonly string[]): Invocation {
  const problems: string[] = []
  const values: GivenFlags = {}
  const filenames: string[] = []
  const excluded: string[] = []
  const { tokens, positionals } = splitArguments(argv)
  const [command = '', ...operands] = positionals
  for (const token of tokens) {
    if (token.kind !== 'option') continue
    const { rawName, value } = token
    const name = FLAG_NAMES.find((it) => it === token.name)
    if (name === undefined) {
      problems.push(`unknown flag ${rawName}`)
      continue
    }
    const { commands, value: placeholder } = flagSpec(name)
    if (commands && !commands.includes(command)) {
      problems.push(`${rawName} is only a flag of ${commands.join(', ')}`)
    } else if (placeholder === undefined) {
      if (value === 'false') delete values[name]
      else if (value === undefined || value === 'true') values[name] = true
      else problems.push(`${rawName}: expected true or false, got "${value}"`)
    } else if (value === undefined || value === '') {
      problems.push(`${rawName} needs a value: ${placeholder}`)
    } else if (name === 'filename') {
      filenames.push(...value.split(','))
    } else if (name === 'exclude') {
      excluded.push(value)
    } else {
      values[name] = value
    }
  }
  const options = toOptions(values, filenames, excluded, problems)
  if (excluded.length > 0 && filenames.length === 0) problems.push('--exclude needs --filename')
  if (command === 'explain') problems.push(...checkTraceFlags(values, options))
  return { command, operands, options, problems }
}

function checkTraceFlags(values: GivenFlags, { trace, timeoutMs }: Options): string[] {
  return [
    values.port !== undefined && !trace && '--port needs --connect or --watch',
    values.timeout !== undefined && trace !== 'watch' && '--timeout needs --watch',
    trace === 'watch' && timeoutMs > MAX_WATCH_MS && '--timeout: --watch lasts at most 2m',
  ].filter((it) => it !== false)
}

function toOptions(
  values: GivenFlags,
  filenames: readonly string[],
  excluded: readonly string[],
  problems: string[],
) {
  const text = (name: FlagName) => values[name] as string | undefined
  const timeout = (name: FlagName, defaultMs: number) => {
    const value = text(name)
    const ms = value === undefined ? defaultMs : parseDuration(value)
    if (ms === undefined) {
      problems.push(`--${name}: expected a duration like 30s or 2m, got "${value ?? ''}"`)
    }
    return ms === 0 ? Infinity : (ms ?? 0)
  }
  const format = text('output') ?? 'table'
  const output = OUTPUTS.find((it) => it === format)
  if (output === undefined) {
    problems.push(`--output: expected one of ${OUTPUTS.join(', ')}, got "${format}"`)
  }
  return {
    kubeconfig: text('kubeconfig'),
    context: text('context'),
    namespace: text('namespace'),
    metallbNamespace: text('metallb-namespace') ?? 'metallb-system',
    /** False: `metallbNamespace` is the default, and the cluster may have another one. */
    hasMetallbNamespace: text('metallb-namespace') !== undefined,
    /** Infinity: no timeout. */
    requestTimeoutMs: timeout('request-timeout', 10_000),
    timeoutMs: timeout('timeout', values.watch ? 30_000 : 120_000),
    /** Undefined: `explain` sends and watches no packets. */
    trace: (['watch', 'connect'] as const).find((name) => values[name]),
    port: text('port'),
    waitForConnections: values['wait-for-connections'] === true,
    /** '-': standard input. Empty: read the cluster. */
    filenames,
    /** Patterns of the files that `preflight` does not read. */
    excluded,
    output: output ?? 'table',
    dryRun: values['dry-run'] === true,
    strict: values.strict === true,
    force: values.force === true,
    yes: values.yes === true,
    help: values.help === true,
  }
}

/** Returns milliseconds. As in kubectl, a number without a unit means seconds. */
function parseDuration(text: string): number | undefined {
  const ms = parseGoDuration(/^\d+$/.test(text) ? `${text}s` : text)
  return ms !== undefined && ms >= 0 ? ms : undefined
}
