/** Options of a controller, from MetalLB's flags and environment variables (controller/main.go). */
import { parseFlags } from '../adapters/process/flags.ts'
import { commonOptions, requireOneOf } from '../adapters/program-flags.ts'
import type { CommonOptions, ParsedOptions } from '../adapters/program-flags.ts'
import { FLAGS } from './flags.ts'
import type { WebhookOptions } from './webhooks/webhooks.ts'

const WEBHOOK_MODES = ['enabled', 'disabled', 'onlywebhook'] as const

/** Target port of MetalLB's webhook Service. */
const WEBHOOK_PORT = 9443

export interface ControllerOptions extends CommonOptions {
  /** Secret with the gossip key; '': do not create it. */
  readonly secretName: string
  /** Deployment that owns the created objects; '' if there is none. */
  readonly deployment: string
  /** False only for a single controller. */
  readonly leaderElect: boolean
  /** Serves the kinds and annotations of OpenELB. */
  readonly openelb: boolean
}

export interface ProgramOptions extends ControllerOptions, WebhookOptions {
  /** `onlywebhook`: assigns no addresses. */
  readonly webhookMode: (typeof WEBHOOK_MODES)[number]
  /** 0: no dashboard. */
  readonly dashboardPort: number
}

export function controllerOptions(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): ParsedOptions<ProgramOptions> {
  const parsed = parseFlags(FLAGS, argv, env)
  if (!parsed.ok) return parsed
  const flags = parsed.values
  const problems: string[] = []
  const common = commonOptions(flags, parsed.warnings, problems)
  const webhookMode = requireOneOf('webhook-mode', flags['webhook-mode'], WEBHOOK_MODES, problems)
  if (problems.length > 0) return { ok: false, problems }
  return {
    ok: true,
    options: {
      ...common,
      secretName: flags['ml-secret-name'],
      deployment: flags.deployment,
      leaderElect: flags['leader-elect'],
      openelb: flags.openelb,
      webhookMode,
      webhookPort: WEBHOOK_PORT,
      certRotation: !flags['disable-cert-rotation'],
      certDirectory: flags['cert-dir'],
      certServiceName: flags['cert-service-name'],
      webhookSecret: flags['webhook-secret'],
      webhookHttp2: flags['webhook-http2'],
      webhookTls: common.metrics.tls,
      dashboardPort: flags['dashboard-port'],
    },
  }
}
