/**
 * Switches a MetalLB that k3s applies from a file, there and back by the steps of `preflight`. k3s does not run: the test applies
 * the file, and marks the workloads as k3s does. MetalLB is a fake (metallb-installation.ts).
 */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import type { Step } from '../../../src/cli/preflight/checks/steps.ts'
import { NAMESPACE, allStable } from '../../support/lab/product/bellwether.ts'
import { externalIps } from '../../support/lab/product/services.ts'
import { until } from '../../support/lab/timing/until.ts'
import { owner, waitForPage } from '../../support/lab/clients/vip.ts'
import { lab, plugin, startBackends, uninstall } from './harness.ts'
import { installMetallb, removeMetallb } from './metallb-installation.ts'
import { APPS, electedByMetallb, vips } from './migration-plan.ts'
import { followSteps, openShell, runPreflight } from './printed-steps.ts'

const OF_ADDON = [
  'objectset.rio.cattle.io/owner-gvk=k3s.cattle.io/v1, Kind=Addon',
  'objectset.rio.cattle.io/owner-name=metallb',
  'objectset.rio.cattle.io/owner-namespace=kube-system',
]
const WORKLOADS = ['deployment/controller', 'daemonset/speaker']
/** The lab has no Addons, and the fake of MetalLB's controller is never ready. */
const CANNOT_RUN = { there: /get addon/, back: /rollout status deployment/ }

const folder = mkdtempSync(join(tmpdir(), 'k3s-switch-'))
const shell = await openShell(folder)
const kubectl = (...args: string[]) => lab.kubectl('-n', NAMESPACE, ...args)

before(async () => {
  await lab.up()
  await lab.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: APPS } })
  await Promise.all([uninstall(), startBackends(APPS, 3)])
  await installMetallb(folder)
  await kubectl('annotate', ...WORKLOADS, ...OF_ADDON)
})

after(async () => {
  rmSync(folder, { recursive: true })
  await lab.kubectl('delete', 'services', '--all', '-n', APPS)
  await lab.kubectl('delete', 'namespace', APPS, '--wait=false')
  await uninstall()
  await removeMetallb()
})

/** Follows the steps, and lets the installer apply this file before the one that waits for it. */
function switchTo(file: string, steps: readonly Step[], cannotRun: RegExp): Promise<void> {
  const withInstaller = steps.map(({ text, commands }) => ({
    text,
    commands: text.startsWith('Wait until k3s')
      ? [`kubectl apply -f ${file}`, ...commands]
      : commands.filter((it) => !cannotRun.test(it)),
  }))
  return followSteps(shell, withInstaller, () => Promise.resolve())
}

async function assertServed(): Promise<void> {
  for (const [name, ip] of vips) {
    assert.deepEqual(await externalIps(lab, `${APPS}/${name}`), [ip])
    await until(`the owner of ${ip}`, async () => (await owner(lab, ip)) === electedByMetallb(ip))
    await waitForPage(lab, ip)
  }
}

test('e2e/k3s-switch: the switch outlasts a start of the server, and keeps each address both ways', async () => {
  const { installation, steps, wayBack } = await runPreflight()
  assert.equal(installation?.tool, 'k3s')
  await switchTo('switch/bellwether.yaml', steps, CANNOT_RUN.there)
  await allStable(lab)
  await assertServed()

  const readGenerations = () => kubectl('get', ...WORKLOADS, '-o=jsonpath={..metadata.generation}')
  const generations = await readGenerations()
  await shell('kubectl apply -f switch/bellwether.yaml')
  assert.equal(await readGenerations(), generations)
  assert.match((await plugin('preflight')).out, /Bellwether has replaced it/)

  await switchTo('metallb-native.yaml', wayBack, CANNOT_RUN.back)
  await assertServed()
  assert.match((await plugin('preflight')).out, /managed by k3s/)
})
