/** The flags that pods run with, read as their programs read them (adapters/process/flags.ts). */
import { parseSwitch } from '../go-boolean.ts'
import type { Component } from './components.ts'

interface Container {
  readonly command: readonly string[]
  readonly args: readonly string[]
  readonly env: readonly { readonly name: string; readonly value?: string | undefined }[]
}

interface Program {
  readonly component: Component
  readonly args: readonly string[]
}

/** `kubectl set env` can change them (controller/flags.ts, speaker/config/flags.ts). */
const FLAGS_BY_VARIABLE: Readonly<Record<string, string>> = {
  BELLWETHER_OPENELB: 'openelb',
  BELLWETHER_RELEASE_CORDONED: 'release-cordoned',
  BELLWETHER_CONNECTION_FORWARDING: 'connection-forwarding',
  BELLWETHER_FAILURE_DETECTION: 'failure-detection',
  BELLWETHER_DISABLE_FAILBACK: 'disable-failback',
  BELLWETHER_DISABLE_BGP_FORWARDING: 'disable-bgp-forwarding',
  BELLWETHER_BGP_BACKEND: 'bgp-backend',
  BELLWETHER_DEAD_NODES: 'dead-nodes',
}

/** Returns the variables as flags, and then the arguments, which take precedence. An empty variable counts as absent. */
export const listArguments = ({ command, args, env }: Container): string[] => [
  ...env
    .filter(({ name, value }) => value && Object.hasOwn(FLAGS_BY_VARIABLE, name))
    .map(({ name, value }) => `--${FLAGS_BY_VARIABLE[name]}=${value}`),
  ...command,
  ...args,
]

/** Returns the last `--name=value` or `--name`, with one dash or two, and the argument after it. */
function findFlag(args: readonly string[], name: string) {
  const pattern = new RegExp(`^--?${name}(?:=(.*))?$`, 's')
  const at = args.findLastIndex((it) => pattern.test(it))
  return at < 0 ? undefined : { value: pattern.exec(args[at] ?? '')?.[1], next: args[at + 1] ?? '' }
}

/** In a YAML list, the quotes of `--lb-class="blue"` are part of the value. No flag needs them, or white space around. */
export const unquote = (text: string): string =>
  /^(["']?)(.*)\1$/s.exec(text.trim())?.[2]?.trim() ?? ''

/** Reads `--name=value` or `--name value`. */
export function readFlag(args: readonly string[], name: string): string | undefined {
  const flag = findFlag(args, name)
  return flag && unquote(flag.value ?? flag.next)
}

/** Reads a boolean flag: `--name` is on, and `--name=` is off. */
export function readSwitch(args: readonly string[], name: string): boolean | undefined {
  const flag = findFlag(args, name)
  return flag && parseSwitch(unquote(flag.value ?? 'true'))
}

/** Flags that affect which Services and nodes are used. */
export interface ComponentFlags {
  /** `--lb-class`; undefined: Services without a class. */
  readonly loadBalancerClass: string | undefined
  /** `--ignore-exclude-lb` of the speakers. */
  readonly ignoreExcludeLabel: boolean
  /** `--release-cordoned` of all speakers. */
  readonly releaseCordoned: boolean
  /** `--connection-forwarding` of the speakers. */
  readonly connectionForwarding: boolean
  /** The same without `--disable-failback`: addresses also return after a failover or a drain. */
  readonly failback: boolean
  /** `--connection-forwarding` without `--disable-bgp-forwarding`. */
  readonly bgpForwarding: boolean
  /** `--bgp-backend=frr-k8s` of the speakers. */
  readonly usesFrrK8s: boolean
  /** `--openelb` of the controller: it serves the kinds and annotations of OpenELB. */
  readonly openelb: boolean
}

export function readComponentFlags(pods: readonly Program[]): ComponentFlags {
  const speakers = pods.filter(({ component }) => component === 'speaker')
  const controllers = pods.filter(({ component }) => component === 'controller')
  const read = (name: string, among: readonly Program[]) =>
    among.flatMap(({ args }) => readFlag(args, name) ?? [])[0]
  const isSet = (name: string, among = speakers) =>
    among.flatMap(({ args }) => readSwitch(args, name) ?? [])[0] ?? false
  return {
    loadBalancerClass: read('lb-class', pods) || undefined,
    ignoreExcludeLabel: isSet('ignore-exclude-lb'),
    releaseCordoned: speakers.length > 0 && speakers.every(releasesCordoned),
    connectionForwarding: isSet('connection-forwarding'),
    failback: isSet('connection-forwarding') && !isSet('disable-failback'),
    bgpForwarding: isSet('connection-forwarding') && !isSet('disable-bgp-forwarding'),
    usesFrrK8s: read('bgp-backend', speakers) === 'frr-k8s',
    openelb: isSet('openelb', controllers),
  }
}

export const releasesCordoned = ({ args }: Pick<Program, 'args'>): boolean =>
  readSwitch(args, 'release-cordoned') ?? false
