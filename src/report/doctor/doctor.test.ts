import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  HEALTHY,
  crds,
  daemonSet,
  openElbCrds,
  problems,
  webhooks,
} from '../../../test/fakes/doctor.ts'
import { healthy, node, pod, pool, service, state, view } from '../../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../../test/fakes/snapshot.ts'
import { explain } from '../explain/explain.ts'
import { runDoctor } from './doctor.ts'
import { parseKubeProxy, parseWorkload } from './environment.ts'
import type { ClusterEnvironment } from './environment.ts'

test('doctor: IPVS with strictARP is ok, and has one sentence about its limit', () => {
  const kubeProxy = { value: parseKubeProxy({ mode: 'ipvs', ipvs: { strictARP: true } }) }
  const [, check] = runDoctor(healthy(), { ...HEALTHY, kubeProxy })
  assert.match(`${check?.status} ${check?.text}`, /^ok mode ipvs, strictARP true: new connections/)
})

test('doctor: all checks of a healthy cluster are ok, with a text', () => {
  assert.deepEqual(problems({}), [])
  assert.ok(runDoctor(healthy(), HEALTHY).every(({ text }) => text !== ''))
})

test('doctor: the ConfigMap of MetalLB before 0.13 has no effect', () => {
  const value = { config: 'address-pools: []' }
  assert.deepEqual(problems({ legacyConfig: { value: { 'kube.conf': '' } } }), [])
  assert.match(
    problems({ legacyConfig: { value } }).join(),
    /^old configuration warning: .* no effect/,
  )
})

test('doctor: the remedy for that ConfigMap overwrites nothing, and adds nothing beside a pool', () => {
  const environment = { ...HEALTHY, legacyConfig: { value: { config: 'address-pools: []' } } }
  const remedyOf = (snapshot = healthy()) =>
    runDoctor(snapshot, environment).find(({ name }) => name === 'old configuration')?.remedy ?? ''
  assert.match(remedyOf(), /^delete the ConfigMap: kubectl -n \S+ delete configmap config$/)
  assert.match(remedyOf(healthy({ pools: [] })), /convert metallb \| kubectl create -f -; if that/)
})

const withImage = (name: string, ...images: string[]): Obj => ({
  ...pod('speaker', name),
  spec: { nodeName: name, containers: images.map((image) => ({ image })) },
})

const withProblem = (reason: string, message: string) => ({
  w1: view('w1', { problems: [{ reason, message }] }),
})

/** ConfigurationState of the speaker on w1. */
const withReported = (reason: string): Obj => {
  const { metadata, status } = state('speaker-w1')
  const networkProblems = [{ reason, message: 'restart it', subjects: ['w1'] }]
  return { metadata, status: { ...(status as Obj), networkProblems } }
}

/** `states`: of kube-proxy on w1, w2 … */
const withProxies = (...states: readonly string[]) =>
  Object.fromEntries(
    states.map((kubeProxy, i) => [`w${i + 1}`, view(`w${i + 1}`, { kubeProxy })] as const),
  )

const workload = (...of: Parameters<typeof daemonSet>) => ({
  workloads: { value: [daemonSet(...of)] },
})

const CASES: readonly (readonly [
  name: string,
  environment: Partial<ClusterEnvironment>,
  problem: RegExp,
  parts?: Parts,
])[] = [
  [
    'a deleted ClusterRoleBinding',
    { missingPermissions: { value: ['controller: update services/status'] } },
    /^permissions error: missing: controller: update services\/status$/,
  ],
  ['old Kubernetes', { kubernetes: { value: 'v1.30.9' } }, /^Kubernetes error: v1.30.9$/],
  [
    'IPVS without strictARP',
    { kubeProxy: { value: parseKubeProxy({ mode: 'ipvs', ipvs: { strictARP: false } }) } },
    /^kube-proxy error: mode ipvs, strictARP false/,
  ],
  [
    'no ConfigMap of kube-proxy',
    { kubeProxy: { value: undefined } },
    /^kube-proxy warning: there is no ConfigMap/,
  ],
  [
    'a kube-proxy that does not answer',
    {},
    /^kube-proxy error: does not answer on w1: if it has stopped, connections through these nodes go to old pods$/,
    { views: withProblem('KubeProxyNotResponding', 'restart it') },
  ],
  [
    'a kube-proxy that does not answer, according to the ConfigurationState',
    {},
    /^kube-proxy error: does not answer on w1: /,
    { views: { w2: view('w2') }, configurationStates: [withReported('KubeProxyNotResponding')] },
  ],
  [
    'a kube-proxy without rules',
    {},
    /^kube-proxy error: has no rules for some addresses on w1$/,
    { views: withProblem('KubeProxyRulesMissing', 'restart it') },
  ],
  [
    'a kube-proxy that runs on some nodes only',
    {},
    /^kube-proxy warning: does not answer on port 10249 of w1, but on other nodes$/,
    { views: withProxies('replaced', 'nftables') },
  ],
  [
    'missing permission',
    { kubeProxy: { unavailable: 'no permission to get configmaps' } },
    /^kube-proxy unknown: no permission to get configmaps$/,
  ],
  [
    'MetalLB in another namespace',
    workload('other', 'speaker', 'quay.io/metallb/speaker:v0.15.2'),
    /^other load balancers error: MetalLB: DaemonSet other\/speaker$/,
  ],
  [
    'MetalLB in the same namespace, during a migration',
    workload('metallb-system', 'speaker', 'quay.io/metallb/speaker:v0.15.2'),
    /^other load balancers warning: MetalLB/,
  ],
  [
    'kube-vip for Services',
    workload('kube-system', 'kube-vip', 'ghcr.io/kube-vip/kube-vip:v1.0.0', {
      env: [{ name: 'svc_enable', value: 'true' }],
    }),
    /^other load balancers error: kube-vip/,
  ],
  [
    'k3s ServiceLB',
    workload('kube-system', 'svclb-traefik-1', 'rancher/klipper-lb:v0.4.9'),
    /^other load balancers error: k3s ServiceLB/,
  ],
  [
    'OpenELB',
    workload('openelb-system', 'openelb-speaker', 'kubesphere/openelb-speaker:v0.6.0'),
    /^other load balancers error: OpenELB/,
  ],
  [
    'a webhook that OpenELB left behind',
    { mutatingWebhooks: { value: webhooks('openelb-system', '', 'openelb-admission') } },
    /^OpenELB error: .* calls openelb-system\/s, which does not run any more/,
  ],
  [
    'a missing definition of OpenELB',
    { crds: { value: [...crds, ...openElbCrds.slice(1)] } },
    /^OpenELB error: eips\.network\.kubesphere\.io is missing/,
    { pods: [pod('controller', 'w1', true, ['--openelb']), pod('speaker', 'w1')] },
  ],
  [
    'pools of Eips without the support for OpenELB',
    {},
    /^OpenELB error: the controller runs without --openelb, but these pools belong to Eips: office\./,
    {
      pools: [
        {
          ...pool('office', ['10.0.0.0/28']),
          metadata: { name: 'office', labels: { 'bellwether.io/eip': 'office' } },
        },
      ],
    },
  ],
  [
    'Cilium L2 announcements',
    {
      pluginObjects: { value: [{ kind: 'CiliumL2AnnouncementPolicy', name: 'p', spec: {} }] },
      ciliumConfig: { value: { 'enable-l2-announcements': 'true' } },
    },
    /^other load balancers error: Cilium L2 announcements: CiliumL2AnnouncementPolicy p$/,
  ],
  [
    'Calico LoadBalancer IPAM',
    {
      pluginObjects: {
        value: [{ kind: 'IPPool', name: 'lb', spec: { allowedUses: ['LoadBalancer'] } }],
      },
    },
    /^other load balancers error: Calico LoadBalancer IPAM/,
  ],
  [
    'a missing CRD',
    { crds: { value: crds.slice(1) } },
    /^CRDs error: ipaddresspools.metallb.io is missing$/,
  ],
  [
    'a CRD of another release',
    {
      crds: {
        value: crds.map((crd, i) =>
          i > 0 ? crd : { ...crd, versions: crd.versions.map((it) => ({ ...it, schema: {} })) },
        ),
      },
    },
    /^CRDs warning: ipaddresspools.metallb.io v1beta1 is from another release/,
  ],
  [
    'the webhook of a removed installation',
    { webhooks: { value: [...webhooks('metallb-system'), ...webhooks('old', 'Zm9v', 'left')] } },
    /^webhooks error: left calls old\/s/,
  ],
  [
    'a webhook without caBundle',
    { webhooks: { value: webhooks('metallb-system', '') } },
    /^webhooks error: .* has no caBundle/,
  ],
  [
    'an unreachable webhook',
    { webhookProbe: { value: { rejected: false, response: 'was not rejected' } } },
    /^webhook reachable error: was not rejected$/,
  ],
  [
    'a failed kubelet',
    {},
    /^pods warning: node w2 is not ready, but its speaker still runs$/,
    {
      nodes: [node('w1'), node('w2', {}, false)],
      pods: [pod('controller', 'w1'), pod('speaker', 'w1'), pod('speaker', 'w2', false)],
    },
  ],
  [
    'two releases',
    {},
    /^images warning: b:1 \(2 pods\), b:2 \(1 pod\)$/,
    {
      pods: [
        { ...pod('controller', 'w1'), spec: { nodeName: 'w1', containers: [{ image: 'b:1' }] } },
        withImage('w1', 'b:1', 'b:1'),
        withImage('w2', 'b:2'),
      ],
    },
  ],
  [
    'a connection filter without effect',
    {},
    /^connection filter error: ConnectionFilterInactive, reported by w1 \(its container does not work\)$/,
    { views: withProblem('ConnectionFilterInactive', 'its container does not work') },
  ],
  [
    'a blocked gossip port',
    {},
    /^gossip port error: GossipPortBlocked, reported by w1 \(no TCP\)$/,
    { views: withProblem('GossipPortBlocked', 'no TCP') },
  ],
  [
    'an MTU that is too small',
    {},
    /^MTU error: GossipMtuTooSmall, reported by w1 \(datagrams are lost\)$/,
    { views: withProblem('GossipMtuTooSmall', 'datagrams are lost') },
  ],
  [
    'an address outside the pools',
    {},
    /^foreign addresses warning: outside all pools: 192.0.2.1 \(default\/a\)$/,
    { services: [service('a', {}, { ips: ['192.0.2.1'] })] },
  ],
]

for (const [name, environment, problem, parts] of CASES) {
  test(`doctor: ${name}`, () => {
    const found = problems(environment, parts)
    assert.equal(found.length, 1, found.join('\n'))
    assert.match(found[0] ?? '', problem)
  })
}

for (const [what, states, text] of [
  [
    'without kube-proxy, says what is lost, and recommends nothing',
    ['replaced', 'replaced'],
    'replaced by another program: new connections to pods of a dead node are not sent to other pods at once',
  ],
  ['without its ConfigMap, as on k3s, the speakers know its mode', ['iptables'], 'mode iptables'],
] as const) {
  test(`doctor: ${what}`, () => {
    const environment = { ...HEALTHY, kubeProxy: { value: undefined } }
    const checks = runDoctor(healthy({ views: withProxies(...states) }), environment)
    assert.deepEqual(
      checks.filter(({ name }) => name === 'kube-proxy'),
      [{ name: 'kube-proxy', status: 'ok', text }],
    )
  })
}

test('doctor: a Deployment with 0 replicas does not count', () => {
  const containers = [{ image: 'kubesphere/openelb:v0.5.1' }]
  const parse = (replicas: number) =>
    parseWorkload('Deployment', {
      metadata: { name: 'openelb-manager' },
      spec: { replicas, template: { spec: { containers } } },
    })
  assert.equal(parse(1)?.name, 'openelb-manager')
  assert.equal(parse(0), undefined)
})

test('doctor: FRR announces what a former speaker of the node configured', () => {
  const frrConfiguration = (node: string, namespace: string, labels = {}) => ({
    name: `metallb-${node}`,
    namespace,
    labels,
  })
  const ours = { 'app.kubernetes.io/managed-by': 'bellwether' }
  const value = [
    frrConfiguration('w1', 'metallb-system', ours),
    frrConfiguration('w1', 'frr-k8s-system'),
    frrConfiguration('w2', 'metallb-system'),
    frrConfiguration('of-a-user', 'metallb-system'),
  ]
  const remedyFor = (pods: readonly Obj[]) =>
    runDoctor(healthy({ pods }), { ...HEALTHY, frrConfigurations: { value } }).find(
      ({ name }) => name === 'FRRConfigurations',
    )?.remedy
  const metallb = withImage('w2', 'quay.io/metallb/speaker:v0.16.1')
  assert.equal(
    remedyFor([withImage('w1', 'bellwether:1'), metallb]),
    'kubectl -n metallb-system delete frrconfiguration metallb-w1; kubectl -n frr-k8s-system delete frrconfiguration metallb-w1',
  )
  const env = [{ name: 'BELLWETHER_BGP_BACKEND', value: 'frr-k8s' }]
  const usesFrr = (node: string) => ({
    ...pod('speaker', node),
    spec: { nodeName: node, containers: [{ image: 'bellwether:1', env }] },
  })
  assert.equal(
    remedyFor([usesFrr('w1'), usesFrr('w2')]),
    'kubectl -n frr-k8s-system delete frrconfiguration metallb-w1',
    'w2 adopts its object',
  )
})

test('doctor: without speaker views the gossip checks are unknown, with the reason', () => {
  const found = problems({}, { views: { w1: 'no permission to create pods/portforward' } })
  assert.deepEqual(
    found.map((line) => line.split(':')[0]),
    ['gossip port unknown', 'gossip key unknown', 'MTU unknown', 'membership unknown'],
  )
  assert.match(found[0] ?? '', /w1: no permission to create pods\/portforward/)
})

test('doctor: the webhook of a policy engine is no problem', () => {
  const foreign = webhooks('kyverno', 'Zm9v', 'kyverno', 'validate.kyverno.svc')
  const environment = {
    ...HEALTHY,
    webhooks: { value: [...webhooks('metallb-system'), ...foreign] },
  }
  assert.deepEqual(
    runDoctor(healthy(), environment)
      .filter(({ name }) => name.startsWith('webhook'))
      .map(({ status }) => status),
    ['ok'],
  )
})

test('doctor: packet loss names one node, and no setting is judged', () => {
  const report = (name: string, reason: string, subject: string) =>
    view(name, { problems: [{ reason, message: 'seen', subjects: [subject], ageMs: 0 }] })
  const views = {
    w1: report('w1', 'NodePacketLoss', 'w2 (172.18.0.2)'),
    w2: report('w2', 'PathPacketLoss', ''),
    w3: report('w3', 'GossipPortBlocked', 'w2 (172.18.0.2)'),
  }
  assert.deepEqual(problems({}, { views }), [
    'gossip port unknown: not judged because of NodePacketLoss',
    'MTU unknown: not judged because of NodePacketLoss',
    'packet loss error: NodePacketLoss, reported by w1 (seen)',
  ])
  const statusOf = (name: string) => explain(healthy({ views }), `node/${name}`).status
  assert.deepEqual(['w1', 'w2'].map(statusOf), ['ok', 'warning'])
})

test('doctor: without a ready controller, its own reason is the only error', () => {
  const snapshot = healthy({ pods: [pod('controller', 'w1', false), pod('speaker', 'w3')] })
  const clues = { controllerProblem: 'no API server. Check the way' }
  const webhookProbe = { value: { rejected: false, response: 'accepted' } }
  const environment = {
    ...HEALTHY,
    webhookProbe,
    webhooks: { value: webhooks('metallb-system', '') },
  }
  const errors = runDoctor({ ...snapshot, clues }, environment).filter(
    (it) => it.status === 'error',
  )
  assert.deepEqual(
    errors.map((it) => [it.name, it.symptom, it.remedy]),
    [['pods', 'no API server', 'check the way']],
  )
})
