/** docs/reference/chart.md: the values of the Helm chart, from the comments in its values.yaml. */
import { valueRows } from '../chart/files.ts'
import { chartValues } from '../chart/values.ts'
import { mergeRows, page, table } from './markdown.ts'

const lastKey = (name: string) => name.split('.').at(-1)

export const chartPage = (valuesFile: string): string =>
  page(
    'Values of the Helm chart',
    'charts/bellwether/values.yaml',
    'Other values have no effect, and the output of Helm lists them. An empty value keeps the setting of the plain manifests.',
    table(
      ['value', 'default', 'description'],
      mergeRows(valueRows(chartValues(valuesFile)), lastKey),
    ),
  )
