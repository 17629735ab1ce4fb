/** Panel of the Grafana dashboard, and PromQL that several panels use. */

export interface Panel {
  readonly title: string
  readonly kind: 'timeseries' | 'stat' | 'bargauge' | 'table'
  /** Unit name of Grafana. */
  readonly unit?: string
  readonly stacked?: boolean
  /** A `stat` is red from this value on, and otherwise green. */
  readonly redFrom?: number
  /** Number of columns; a row has 24. */
  readonly width: number
  /** Legend (a Grafana template) and PromQL expression. */
  readonly queries: readonly (readonly [legend: string, expr: string])[]
}

export interface Row {
  readonly title: string
  readonly panels: readonly Panel[]
}

export const rate = (counter: string) => `rate(${counter}[$__rate_interval])`

export const MEMBERS = 'bellwether_gossip_members{state=~"alive|suspect"}'
