/** Definitions of metrics. metric-set.ts exports them. */

export interface Metric {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly labels: readonly string[]
  readonly help: string
}

export type Sample = readonly [labels: Readonly<Record<string, string>>, value: number]

/** Metric that is read at each scrape. */
export interface MetricFamily<Input> extends Metric {
  readonly type: 'counter' | 'gauge'
  /** Returns the total of a counter since the start. No samples: the value is unknown. */
  readonly read: (input: Input) => readonly Sample[]
}

/** A boolean is exported as 0 or 1. */
type Value = number | boolean

/** `label`: '' if there is only one value. Undefined: the value is unknown. */
type Row<Input> = readonly [
  label: string,
  help: string,
  read: (input: Input) => Value | Readonly<Record<string, Value>> | undefined,
]

/** `rows`: by name. A record has a value for each value of the label. */
export const familiesOf = <Input>(
  type: MetricFamily<Input>['type'],
  rows: Readonly<Record<string, Row<Input>>>,
): MetricFamily<Input>[] =>
  Object.entries(rows).map(([name, [label, help, readValues]]) => ({
    name,
    type,
    labels: label === '' ? [] : [label],
    help,
    read(input) {
      const values = readValues(input) ?? {}
      if (typeof values !== 'object') return [[{}, Number(values)]]
      return Object.entries(values).map(([key, value]) => [{ [label]: key }, Number(value)])
    },
  }))
