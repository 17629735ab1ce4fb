/** The alerts and the reports are right during a mistake, and after it is taken back. search.ts tries all mistakes. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { listMistakes } from '../../../simulation/product/edits/mistakes.ts'
import { ensurePrometheus } from '../prometheus.ts'
import { judge } from './judge.ts'
import { recordMistake } from './record-mistake.ts'

/** Whether it pages, by the beginning of its name. */
const SELECTION: Readonly<Record<string, boolean>> = {
  'IPAddressPool spec.addresses of main: ["10.0.0.96/28"': false,
  'L2Advertisement spec.interfaces of main: ["eth7"]': true,
  'Service spec.clusterIPs of web': true,
  'delete IPAddressPool main': true,
  'delete L2Advertisement main': true,
  'delete L2Advertisement other': false,
  'delete BGPAdvertisement main': false,
  'delete EndpointSlice web-6': false,
  'rename IPAddressPool other': true,
}

const mistakes = listMistakes()

before(ensurePrometheus)

for (const [name, pages] of Object.entries(SELECTION)) {
  test(`monitoring/mistakes: ${name}`, async () => {
    const mistake =
      mistakes.find((it) => it.name.startsWith(name)) ?? assert.fail('no such mistake')
    const moments = await recordMistake(mistake, false)
    assert.deepEqual(judge(moments), [])
    const isPage = ({ alertname = '', severity = '' }) =>
      severity === 'critical' && alertname.startsWith('Bellwether')
    assert.equal(
      moments.some(({ alerts }) => alerts.some(isPage)),
      pages,
    )
  })
}
