/** Prometheus rules. files.ts generates the rule files; docs/alerts.md describes each alert and its remedy. */

export interface Alert {
  readonly alert: string
  /** PromQL expression; each series of its result is one alert. */
  readonly expr: string
  /** Time for which the expression must be true. */
  readonly for?: string
  readonly labels: {
    readonly severity: 'critical' | 'warning' | 'info'
    readonly family?: string
  }
  /** Text for people, a Prometheus template. */
  readonly message: string
  /** Heading in docs/alerts.md; default: the name of the alert. */
  readonly section?: string
}

export interface RecordingRule {
  readonly record: string
  readonly expr: string
}

/** Template for the node of a target. A scrape configuration of the user may lack that label. */
export const NODE = '{{ or $labels.node $labels.instance }}'

/** Returns the link to the alert's heading in docs/alerts.md, with the anchor that GitHub generates. */
export const runbookOf = ({ alert, section }: Alert): string =>
  `docs/alerts.md#${(section ?? alert).toLowerCase()}`
