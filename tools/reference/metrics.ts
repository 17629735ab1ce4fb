/** docs/reference/metrics.md: the metrics of both programs, with their help texts. */
import type { Metric } from '../../src/adapters/process/metric-family.ts'
import { PROCESS_FAMILIES } from '../../src/adapters/process/process-metrics.ts'
import { CONTROLLER_FAMILIES } from '../../src/controller/metric-families.ts'
import { ControllerMetrics } from '../../src/controller/metrics.ts'
import { METRIC_FAMILIES } from '../../src/speaker/diagnostics/metric-families.ts'
import { SpeakerMetrics } from '../../src/speaker/diagnostics/metrics.ts'
import { DROP_REASON_TEXTS } from '../../src/speaker/packet-thread/drop-reasons.ts'
import { page, table } from './markdown.ts'

const metricTable = (metrics: readonly Metric[]): string =>
  table(
    ['metric', 'type', 'labels', 'meaning'],
    metrics.map(({ name, type, labels, help }) => [
      `\`${name}\``,
      type,
      labels.map((label) => `\`${label}\``).join(', '),
      help.replace(/\.$/, ''),
    ]),
  )

export const metricPage = (): string =>
  page(
    'Metrics',
    'the help texts of the metrics',
    'Prometheus reads them by HTTPS from port 9120, with a token of a user who may `get` the URL `/metrics`. On its node, a speaker also serves them at `http://127.0.0.1:17472/metrics`, without a token. Names that start with `metallb_` are those of MetalLB.',
    '## Controller',
    'Only the leader exports `metallb_allocator_*`, `bellwether_pool_exhausted` and `metallb_k8s_client_config_*`.',
    metricTable([...CONTROLLER_FAMILIES, ...new ControllerMetrics().counted]),
    '## Speaker',
    'If a thread of the speaker does not respond within a second, its metrics are missing. Metrics with the help text "Former name of …" are for the alerts of earlier releases.',
    metricTable([...METRIC_FAMILIES, ...new SpeakerMetrics().counted]),
    '## Both programs',
    metricTable(PROCESS_FAMILIES),
    '## Frames not answered',
    'Values of the label `reason` of `bellwether_frames_dropped_total`.',
    table(
      ['reason', 'frame'],
      Object.entries(DROP_REASON_TEXTS).map(([reason, text]) => [`\`${reason}\``, text]),
    ),
  )
