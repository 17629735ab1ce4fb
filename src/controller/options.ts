/** Options of a controller, from MetalLB's flags and environment variables (controller/main.go). */
import { parseFlags } from '../adapters/process/flags.ts'
import {
  DEAD_NODE_MODES,
  NAMESPACE_UNKNOWN,
  requireOneOf,
  metricsOptions,
  podNamespace,
} from '../adapters/program-flags.ts'
import type { DeadNodeMode } from '../adapters/program-flags.ts'
import type { MetricsOptions } from '../adapters/metrics-server.ts'
import { FLAGS } from './flags.ts'
import type { WebhookOptions } from './webhooks/webhooks.ts'

const WEBHOOK_MODES = ['enabled', 'disabled', 'onlywebhook'] as const
export type WebhookMode = (typeof WEBHOOK_MODES)[number]

/** Target port of MetalLB's webhook Service. */
const WEBHOOK_PORT = 9443

export interface ControllerOptions {
  readonly namespace: string
  /** Name of this pod; '' if unknown. */
  readonly pod: string
  /** Secret with the gossip key; '': do not create it. */
  readonly secretName: string
  /** Deployment that owns the created objects; '' if there is none. */
  readonly deployment: string
  readonly logLevel: string
  readonly healthPort: number
  /** False only for a single controller. */
  readonly leaderElect: boolean
  readonly metrics: MetricsOptions
  readonly loadBalancerClass: string | undefined
  readonly deadNodes: DeadNodeMode
  /** Serves the kinds and annotations of OpenELB. */
  readonly openelb: boolean
}

export interface ProgramOptions extends ControllerOptions, WebhookOptions {
  /** `onlywebhook`: assigns no addresses. */
  readonly webhookMode: WebhookMode
  /** Flags that are not used as they are written. */
  readonly flagWarnings: readonly string[]
  /** 0: no dashboard. */
  readonly dashboardPort: number
}

export type ParsedOptions =
  | { readonly ok: true; readonly options: ProgramOptions }
  | { readonly ok: false; readonly problems: readonly string[] }

export function controllerOptions(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): ParsedOptions {
  const parsed = parseFlags(FLAGS, argv, env)
  if (!parsed.ok) return parsed
  const flags = parsed.values
  const namespace = podNamespace(flags.namespace)
  const problems: string[] = []
  const deadNodes = requireOneOf('dead-nodes', flags['dead-nodes'], DEAD_NODE_MODES, problems)
  if (namespace === undefined) problems.push(NAMESPACE_UNKNOWN)
  const metrics = metricsOptions(flags, problems)
  const webhookMode = requireOneOf('webhook-mode', flags['webhook-mode'], WEBHOOK_MODES, problems)
  if (problems.length > 0 || !namespace) return { ok: false, problems }
  return {
    ok: true,
    options: {
      namespace,
      secretName: flags['ml-secret-name'],
      deployment: flags.deployment,
      logLevel: flags['log-level'],
      flagWarnings: parsed.warnings,
      healthPort: flags['health-probe-port'],
      pod: flags['pod-name'],
      leaderElect: flags['leader-elect'],
      metrics,
      loadBalancerClass: flags['lb-class'] || undefined,
      deadNodes,
      openelb: flags.openelb,
      webhookMode,
      webhookPort: WEBHOOK_PORT,
      certRotation: !flags['disable-cert-rotation'],
      certDirectory: flags['cert-dir'],
      certServiceName: flags['cert-service-name'],
      webhookSecret: flags['webhook-secret'],
      webhookHttp2: flags['webhook-http2'],
      webhookTls: metrics.tls,
      dashboardPort: flags['dashboard-port'],
    },
  }
}
