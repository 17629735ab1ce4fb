/** Permissions of the service accounts of the manifests, checked by a real API server. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import type { Cluster } from '../../../src/ports/cluster.ts'
import { SUBJECT_ACCESS_REVIEWS } from '../../../src/ports/resources.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { takeSharedApiServer } from './shared-api-server.ts'

const NAMESPACE = 'metallb-system'

let cluster: Cluster
before(async () => {
  cluster = (await takeSharedApiServer()).connect(new MemoryLog())
})

/**
 * `action`: verb, resource, and a name or a subresource: `get secrets/memberlist`, `update services/status`.
 */
async function isAllowed(account: string, action: string, namespace: string): Promise<boolean> {
  const [verb = '', what = ''] = action.split(' ')
  const [path = '', group = ''] = what.split('@')
  const [resource, rest] = path.split('/')
  const sub = rest === 'status' ? { subresource: rest } : rest === undefined ? {} : { name: rest }
  const attributes = { verb, group, resource, ...sub, ...(namespace && { namespace }) }
  const user = `system:serviceaccount:${NAMESPACE}:${account}`
  const groups = [
    'system:serviceaccounts',
    `system:serviceaccounts:${NAMESPACE}`,
    'system:authenticated',
  ]
  const spec = { user, groups, resourceAttributes: attributes }
  const review = await cluster.create(SUBJECT_ACCESS_REVIEWS, { metadata: {}, spec })
  const status = review['status'] as { allowed: boolean }
  return status.allowed
}

const L2 = 'servicel2statuses@metallb.io'

for (const [account, namespace, allowed, actions] of [
  [
    'speaker',
    NAMESPACE,
    true,
    [
      'watch pods',
      'watch ipaddresspools@metallb.io',
      'watch l2advertisements@metallb.io',
      `create ${L2}`,
      `delete ${L2}`,
      'patch servicel2statuses/status@metallb.io',
      'watch bgppeers@metallb.io',
      'create servicebgpstatuses@metallb.io',
      'patch servicebgpstatuses/status@metallb.io',
      // For the passwords of BGPPeers.
      'watch secrets',
    ],
  ],
  [
    'speaker',
    'default',
    true,
    ['watch services', 'watch endpointslices@discovery.k8s.io', 'create events', 'patch events'],
  ],
  [
    'speaker',
    NAMESPACE,
    false,
    [
      'get secrets/memberlist',
      'create secrets',
      'get configmaps',
      'create pods',
      'delete pods',
      'patch daemonsets/speaker@apps',
      'update ipaddresspools@metallb.io',
      'update l2advertisements@metallb.io',
      'create serviceaccounts',
      'create rolebindings@rbac.authorization.k8s.io',
    ],
  ],
  [
    'speaker',
    'default',
    false,
    [
      'get secrets',
      'list pods',
      'update services',
      'patch services',
      'update services/status',
      'patch endpointslices@discovery.k8s.io',
      `create ${L2}`,
      'create pods',
    ],
  ],
  ['speaker', '', true, ['watch nodes', 'watch services']],
  [
    'controller',
    '',
    true,
    [
      'watch nodes',
      'watch servicecidrs@networking.k8s.io',
      'watch bgppeers@crd.projectcalico.org',
      'watch bgppeers@projectcalico.org',
      'watch ciliumbgpclusterconfigs@cilium.io',
    ],
  ],
  [
    'speaker',
    '',
    false,
    [
      'patch nodes',
      'update nodes/status',
      'list secrets',
      'list configmaps',
      'impersonate users',
      'create clusterrolebindings@rbac.authorization.k8s.io',
    ],
  ],
  [
    'controller',
    NAMESPACE,
    true,
    [
      'get secrets/memberlist',
      'create secrets',
      'watch pods',
      `watch ${L2}`,
      'patch ipaddresspools/status@metallb.io',
      'patch bgppeers/status@metallb.io',
    ],
  ],
  ['controller', 'default', true, ['watch services', 'update services/status', 'create events']],
  [
    'controller',
    NAMESPACE,
    false,
    [
      'get secrets/other',
      'list secrets',
      'delete secrets/other',
      'delete secrets/metallb-webhook-cert',
      'create pods',
      'patch daemonsets/speaker@apps',
      'create rolebindings@rbac.authorization.k8s.io',
    ],
  ],
  [
    'controller',
    'default',
    false,
    [
      'get secrets',
      'list secrets',
      'update services',
      'delete services',
      'list pods',
      'create pods',
    ],
  ],
  ['controller', '', false, ['list secrets', 'patch nodes', 'impersonate users']],
] as const) {
  const scope = namespace === '' ? 'the whole cluster' : namespace
  for (const action of actions) {
    test(`permissions: the ${account} ${allowed ? 'can' : 'cannot'} ${action} in ${scope}`, async () => {
      assert.equal(await isAllowed(account, action, namespace), allowed)
    })
  }
}
