/** Flags of the plugin. Those that kubectl also has are the same as there. */

/** Kinds of names that completion reads from the cluster or the kubeconfig. */
export type NameKind = 'service' | 'node' | 'pool' | 'eip' | 'namespace' | 'context'
/** Values of a flag or an operand, for completion. */
export type Choices = NameKind | 'file' | readonly string[]

interface FlagSpec {
  readonly short?: string
  /** Placeholder of the value in the help; absent: the flag is boolean. */
  readonly value?: string
  readonly summary: string
  readonly choices?: Choices
  /** Commands with this flag; absent: all. */
  readonly commands?: readonly string[]
}

export const OUTPUTS = ['table', 'json', 'yaml'] as const
export type Output = (typeof OUTPUTS)[number]

export const FLAGS = {
  namespace: {
    short: 'n',
    value: 'NAMESPACE',
    choices: 'namespace',
    summary: 'namespace of the Service (default: that of the context, or all)',
  },
  output: {
    short: 'o',
    value: 'FORMAT',
    choices: OUTPUTS,
    summary: 'table (default), json or yaml',
  },
  kubeconfig: {
    value: 'FILE',
    choices: 'file',
    summary: 'credentials (default: KUBECONFIG, or ~/.kube/config)',
  },
  context: { value: 'NAME', choices: 'context', summary: 'context of the kubeconfig' },
  'metallb-namespace': {
    value: 'NAMESPACE',
    choices: 'namespace',
    summary:
      'namespace of Bellwether or MetalLB (default: that of the speakers, or metallb-system)',
  },
  'request-timeout': {
    value: 'DURATION',
    summary: 'timeout of one request or kustomization, such as 30s (default 10s; 0: none)',
  },
  filename: {
    short: 'f',
    value: 'FILE',
    choices: 'file',
    summary: 'file or folder to read, or - for standard input; repeatable (default: the cluster)',
    commands: ['convert', 'preflight'],
  },
  exclude: {
    value: 'PATTERN',
    choices: 'file',
    summary: "file or folder that -f does not read, such as old or '*.tpl.yaml'; repeatable",
    commands: ['preflight'],
  },
  strict: { summary: 'also exit with 1 for a warning', commands: ['preflight'] },
  connect: {
    summary: 'connect from this machine, and show where the packets stop',
    commands: ['explain'],
  },
  watch: {
    summary: 'as --connect, but only wait while you connect from another device',
    commands: ['explain'],
  },
  port: {
    value: 'PORT',
    summary: 'port for --connect and --watch: a name, 443 or 53/UDP (default: the first TCP port)',
    commands: ['explain'],
  },
  timeout: {
    value: 'DURATION',
    summary: 'how long drain waits (default 2m; 0: forever), or --watch (default 30s, at most 2m)',
    commands: ['drain', 'explain'],
  },
  'wait-for-connections': {
    summary: 'also wait until no open connection goes through the node',
    commands: ['drain'],
  },
  force: {
    summary: 'continue even if clients will not reach some Services',
    commands: ['drain', 'adopt'],
  },
  'dry-run': {
    summary: 'print the changes without making them',
    commands: ['drain', 'undrain', 'adopt'],
  },
  yes: { summary: 'move the addresses', commands: ['rebalance'] },
  help: { short: 'h', summary: 'print this help, or that of a command' },
} as const satisfies Record<string, FlagSpec>

export type FlagName = keyof typeof FLAGS
export const FLAG_NAMES = Object.keys(FLAGS) as FlagName[]
export const flagSpec = (name: FlagName): FlagSpec => FLAGS[name]

/** Returns the flags of a command; without one, the flags that all commands have. */
export const flagsOf = (command = ''): FlagName[] =>
  FLAG_NAMES.filter((name) => flagSpec(name).commands?.includes(command) ?? true)
