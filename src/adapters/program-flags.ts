/** Command-line flags that controller and speaker have in common, as in MetalLB. */
import { readFileSync } from 'node:fs'
import type { Flag, FlagValues } from './process/flags.ts'
import { LOG_LEVELS } from './process/log.ts'
import { explainInvalidOptions, leaveTerminationMessage } from './process/termination-message.ts'
import type { MetricsOptions } from './metrics-server.ts'
import { TLS_FLAGS, tlsSettings } from './http/tls-settings.ts'

/** Description of flags that exist only so that MetalLB's manifests work unchanged. */
export const IGNORED = 'No effect. Accepted because MetalLB has it.'

export const COMMON_FLAGS = {
  namespace: {
    kind: 'text',
    env: 'METALLB_NAMESPACE',
    description: 'Namespace of Bellwether. Default: that of the pod.',
  },
  'pod-name': { kind: 'text', env: 'METALLB_POD_NAME', description: 'Name of the pod.' },
  'log-level': {
    kind: 'text',
    default: 'info',
    values: [...LOG_LEVELS.keys()],
    description: 'Minimum level: `all`, `debug`, `info`, `warn`, `error` or `none`.',
  },
  'health-probe-port': {
    kind: 'number',
    default: '17472',
    description: 'Port of the health probes; for speakers on 127.0.0.1.',
  },
  'lb-class': {
    kind: 'text',
    description:
      'Serves only Services of this class (`spec.loadBalancerClass`). Default: those without a class.',
  },
  'dead-nodes': {
    kind: 'text',
    env: 'BELLWETHER_DEAD_NODES',
    default: 'off',
    description:
      'Endpoints on failed nodes (docs/node-failure.md). `protect`: removes them within seconds. `report`: only writes events. `off`: Kubernetes removes them after about a minute.',
  },
  port: { kind: 'number', default: '9120', description: 'Port of the metrics. 0: no metrics.' },
  'metrics-secure': {
    kind: 'boolean',
    default: 'true',
    description: '`false`: plain HTTP without authorization for the metrics.',
  },
  'metrics-cert-dir': {
    kind: 'text',
    description:
      'Directory with `tls.crt` and `tls.key` for the metrics, reloaded on changes. Default: self-signed.',
  },
  ...TLS_FLAGS,
  'pprof-bind-address': { kind: 'text', description: IGNORED },
} as const satisfies Record<string, Flag>

const DEAD_NODE_MODES = ['off', 'report', 'protect'] as const

export interface CommonOptions {
  readonly namespace: string
  /** Name of this pod; '' if unknown. */
  readonly pod: string
  readonly logLevel: string
  /** Flags that are not used as they are written. */
  readonly flagWarnings: readonly string[]
  readonly healthPort: number
  readonly metrics: MetricsOptions
  readonly loadBalancerClass: string | undefined
  readonly deadNodes: (typeof DEAD_NODE_MODES)[number]
}

/** All problems, one line each, or the options of a program. */
export type ParsedOptions<Options> =
  | { readonly ok: true; readonly options: Options }
  | { readonly ok: false; readonly problems: readonly string[] }

/** Adds what is wrong with the flags to `problems`. */
export function commonOptions(
  flags: FlagValues<typeof COMMON_FLAGS>,
  flagWarnings: readonly string[],
  problems: string[],
): CommonOptions {
  const namespace = flags.namespace || podNamespace()
  if (namespace === '') problems.push('namespace unknown: set --namespace or METALLB_NAMESPACE')
  return {
    namespace,
    pod: flags['pod-name'],
    logLevel: flags['log-level'],
    flagWarnings,
    healthPort: flags['health-probe-port'],
    loadBalancerClass: flags['lb-class'] || undefined,
    deadNodes: requireOneOf('dead-nodes', flags['dead-nodes'], DEAD_NODE_MODES, problems),
    metrics: {
      port: flags.port,
      secure: flags['metrics-secure'],
      certificateDirectory: flags['metrics-cert-dir'],
      tls: tlsSettings(flags, problems),
    },
  }
}

/** Returns the value of a flag if it is one of `values`; otherwise adds a problem. */
export function requireOneOf<const T extends string>(
  flag: string,
  value: string,
  values: readonly [T, ...T[]],
  problems: string[],
): T {
  const chosen = values.find((it) => it === value)
  if (chosen === undefined) {
    problems.push(`--${flag}: expected one of ${values.join(', ')}, got "${value}"`)
  }
  return chosen ?? values[0]
}

/** Returns the namespace of the pod's service account; '' outside a pod. */
const podNamespace = (): string =>
  readFileIfExists('/var/run/secrets/kubernetes.io/serviceaccount/namespace')?.toString().trim() ??
  ''

export function readFileIfExists(file: string): Buffer | undefined {
  try {
    return readFileSync(file)
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
    throw error
  }
}

/** Returns the options; if there are problems, prints all of them and exits with code 2. */
export function optionsOrExit<T>(parsed: ParsedOptions<T>): T {
  if (parsed.ok) return parsed.options
  for (const problem of parsed.problems) console.error(problem)
  leaveTerminationMessage(explainInvalidOptions(parsed.problems))
  process.exit(2)
}
