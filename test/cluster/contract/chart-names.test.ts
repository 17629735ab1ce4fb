/** The chart treats names and values as text, whatever they contain. With `helm template`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseYamlDocuments } from '../../../src/adapters/yaml.ts'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { must } from '../../../tools/host/processes.ts'

/** With these, the chart renders all of its objects. */
const SWITCHES = [
  'connectionForwarding=true,deadNodes=protect,speaker.bgpBackend=frr-k8s',
  'controller.dashboard.enabled=true,controller.openelb=true',
  'networkpolicies.enabled=true,networkpolicies.defaultDeny=true',
  'prometheus.podMonitor.enabled=true,prometheus.serviceMonitor.enabled=true',
  'prometheus.prometheusRule.enabled=true,prometheus.serviceAccount=a,prometheus.namespace=b',
  'image.repository=localhost/bellwether',
].join()

/** Returns the objects as JSON, read as kubectl does. */
async function render(release: string, ...args: string[]): Promise<string> {
  const argv = ['template', release, CHART, '--kube-version=1.34', `--set=${SWITCHES}`, ...args]
  const text = await must([await helmBinary(), ...argv])
  return JSON.stringify(parseYamlDocuments(Buffer.from(text)), undefined, 1)
}

/** Release, namespace, nameOverride and fullnameOverride. */
type Names = readonly [string, string, string, string]

/** No other text of the chart contains them. */
const PLAIN: Names = ['zzrelease', 'zznamespace', 'zzname', 'zzfull']
const TRICKY: readonly Names[] = [
  ['metallb-system', 'lb', 'my-metallb-system', 'metallb-system'],
  ['speaker', 'controller', 'speaker', 'speaker-monitor-service'],
  ['controller', 'speaker', 'metallb', 'controller'],
  ['75', '2024', '0123', '1e3'],
  ['no', 'on', 'y', 'true'],
  ['null', 'null', 'null', 'null'],
]

for (const metallbNames of [false, true]) {
  test(`chart-names: with metallbNames=${metallbNames}, a name changes nothing but itself`, async () => {
    const renderWith = ([release, namespace, name, full]: Names) =>
      render(
        release,
        `--namespace=${namespace}`,
        `--set=metallbNames=${metallbNames}`,
        `--set-json=nameOverride="${name}",fullnameOverride="${full}"`,
      )
    const plain = await renderWith(PLAIN)
    assert.doesNotMatch(plain, /metallb-system/)
    for (const names of TRICKY) {
      const expected = plain.replaceAll(/\bzz[a-z]+/g, (it) => names[PLAIN.indexOf(it)] ?? it)
      assert.equal(await renderWith(names), expected, names.join())
    }
  })
}

test('chart-names: a threshold changes neither the excluded pools nor the labels', async () => {
  const usage = { excludePools: 'vlan75', labels: { team: 't75' }, thresholds: [{ percent: 90 }] }
  const value = `--set-json=prometheus.prometheusRule.addressPoolUsage=${JSON.stringify(usage)}`
  const text = await render('b', value)
  assert.match(text, /Usage90Percent",[^]*?pool!~\\"vlan75\\".* > 90 < 100",[^]*?"team": "t75"/)
  assert.doesNotMatch(text, /vlan90|t90/)
})
