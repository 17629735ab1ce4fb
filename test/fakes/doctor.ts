/** The environment of a healthy cluster, for the tests of `doctor`. */
import assert from 'node:assert/strict'
import { healthy } from './snapshot.ts'
import type { Parts } from './snapshot.ts'
import { buildCrd } from '../../src/core/config/crd/build-crd.ts'
import { CUSTOM_RESOURCES } from '../../src/core/config/crd/custom-resources.ts'
import { OPENELB_RESOURCES } from '../../src/core/openelb/crd/resources.ts'
import { runDoctor } from '../../src/report/doctor/doctor.ts'
import {
  parseCrd,
  parseKubeProxy,
  parseWebhooks,
  parseWorkload,
} from '../../src/report/doctor/environment.ts'
import type { ClusterEnvironment } from '../../src/report/doctor/environment.ts'

export const crds = CUSTOM_RESOURCES.flatMap((resource) => parseCrd(buildCrd(resource)) ?? [])
export const openElbCrds = OPENELB_RESOURCES.flatMap(
  (resource) => parseCrd(buildCrd(resource)) ?? [],
)
export const webhooks = (
  namespace: string,
  caBundle = 'Zm9v',
  name = 'metallb-webhook-configuration',
  webhook = 'w.metallb.io',
) =>
  parseWebhooks('metallb.io', {
    metadata: { name },
    webhooks: [
      {
        name: webhook,
        failurePolicy: 'Ignore',
        clientConfig: { caBundle, service: { namespace, name: 's' } },
        rules: [{ apiGroups: ['metallb.io'] }],
      },
    ],
  })
export const daemonSet = (namespace: string, name: string, image: string, container: object = {}) =>
  parseWorkload('DaemonSet', {
    metadata: { namespace, name },
    spec: { template: { spec: { containers: [{ image, ...container }] } } },
  }) ?? assert.fail('a workload')

export const HEALTHY: ClusterEnvironment = {
  kubernetes: { value: 'v1.34.4' },
  kubeProxy: { value: parseKubeProxy({ mode: 'nftables' }) },
  workloads: { value: [daemonSet('kube-system', 'kube-proxy', 'kube-proxy:v1.34.4')] },
  crds: { value: crds },
  webhooks: { value: webhooks('metallb-system') },
  mutatingWebhooks: { value: [] },
  webhookProbe: { value: { rejected: true, response: '' } },
  pluginObjects: { value: [] },
  pluginPeers: { value: [] },
  legacyConfig: { value: undefined },
  ciliumConfig: { value: undefined },
  frrConfigurations: { value: [] },
  missingPermissions: { value: [] },
}

/** Returns all checks that are not ok, as `name status: text`. */
export const problems = (changes: Partial<ClusterEnvironment>, parts: Parts = {}): string[] =>
  runDoctor(healthy(parts), { ...HEALTHY, ...changes })
    .filter(({ status }) => status !== 'ok')
    .map((it) => `${it.name} ${it.status}: ${it.text}${it.symptom ? ` (${it.symptom})` : ''}`)
