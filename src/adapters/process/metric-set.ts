/** Metrics of a program in Prometheus' text format: the program counts some itself, all others are read at each scrape. */
import { Counter, Gauge, Histogram, Registry } from '@prometheus-io/client'
import type { Metric, MetricFamily } from './metric-family.ts'
import { PROCESS_FAMILIES } from './process-metrics.ts'

/** Other work runs after a family with so many samples: each takes some µs, and there can be one for each address or pool. */
const MANY_SAMPLES = 1000

export class MetricSet<Input> {
  /** Those that the program counts, for docs/reference/metrics.md. */
  readonly counted: Metric[] = []
  readonly #registry = new Registry()
  readonly #families: readonly (readonly [MetricFamily<Input>, Counter<string> | Gauge<string>])[]

  constructor(families: readonly MetricFamily<Input>[]) {
    this.#families = [...PROCESS_FAMILIES, ...families].map((family) => {
      const Type = family.type === 'counter' ? Counter : Gauge
      return [family, new Type(this.#configure(family))]
    })
  }

  get contentType(): string {
    return this.#registry.contentType
  }

  protected counter(name: string, labels: readonly string[], help: string): Counter<string> {
    this.counted.push({ name, type: 'counter', labels, help })
    return new Counter(this.#configure({ name, labels, help }))
  }

  protected histogram(
    name: string,
    labels: readonly string[],
    help: string,
    buckets: number[],
  ): Histogram<string> {
    this.counted.push({ name, type: 'histogram', labels, help })
    return new Histogram({ ...this.#configure({ name, labels, help }), buckets })
  }

  async render(input: Input): Promise<string> {
    const texts: string[] = []
    for (const [{ name, labels, read }, metric] of this.#families) {
      metric.reset()
      // After `reset` a metric without labels is 0; an unknown value must be absent instead.
      if (labels.length === 0) metric.remove()
      const samples = read(input)
      for (const [values, value] of samples) metric.inc(values, value)
      texts.push(await this.#registry.getSingleMetricAsString(name))
      if (samples.length >= MANY_SAMPLES) await new Promise((resolve) => setImmediate(resolve))
    }
    for (const { name } of this.counted)
      texts.push(await this.#registry.getSingleMetricAsString(name))
    return `${texts.join('\n\n')}\n`
  }

  #configure({ name, help, labels }: Omit<Metric, 'type'>) {
    return { name, help, labelNames: [...labels], registers: [this.#registry] }
  }
}
