import assert from 'node:assert/strict'
import { test } from 'node:test'
import { daemonSet } from '../../../../test/fakes/doctor.ts'
import { CALICO_ROUTER, run } from '../../../../test/fakes/preflight-cluster.ts'
import type { Case } from '../../../../test/fakes/preflight-cluster.ts'
import { service, slice } from '../../../../test/fakes/snapshot.ts'
import { offerSingleNode } from './installation-checks.ts'
import { parseHelmRelease } from './installation.ts'
import type { Step } from './steps.ts'

const annotations = { 'meta.helm.sh/release-name': 'metallb' }
const labels = { 'helm.sh/chart': 'metallb-0.15.3' }
const HELM = { instance: 'metallb', metadata: { annotations, labels } }
const BITNAMI = { ...HELM, containerPrefix: 'metallb-' }
const FLUX = {
  ...HELM,
  metadata: { annotations, labels: { ...labels, 'helm.toolkit.fluxcd.io/name': 'metallb' } },
}
const ARGO = { metadata: { managedFields: [{ manager: 'argocd-controller' }] } }
const OPERATOR = { metadata: { ownerReferences: [{ kind: 'MetalLB', name: 'metallb' }] } }
const operator = (labels = {}) => ({
  workloads: [{ metadata: { name: 'metallb-operator-controller-manager', labels } }],
})
const flux = (labels = {}, chartName = 'metallb'): Case => {
  const metadata = { name: 'metallb', namespace: 'flux-system', labels }
  const status = { history: [{ chartName, chartVersion: '0.15.3' }] }
  return {
    ...FLUX,
    others: { helmRelease: { value: parseHelmRelease({ metadata, spec: {}, status }) } },
  }
}
const peer = (name: string, spec = {}) => ({
  metadata: { name },
  spec: { myASN: 64512, peerASN: 64513, peerAddress: '10.1.0.1', ...spec },
})

/** Pods and the Lease hold nothing of the user. A label can be on any object. */
function assertHonest(steps: readonly Step[]): void {
  for (const { text, commands } of steps) {
    for (const it of commands.filter((it) => !/ pod -l | lease\//.test(it))) {
      assert.doesNotMatch(it, / delete .* -l /)
      if (/ delete /.test(it)) assert.match(text, /[Dd]elete |Remove /, it)
      if (/kubectl replace |kubectl apply -f (?!switch\/frr)|"op":"replace"/.test(it))
        assert.match(text, /[Oo]verwrite|Restore MetalLB with/, it)
    }
  }
}

for (const [tool, how, given, expected] of [
  [
    'kubectl',
    'a manifest',
    {},
    /^namespace: lb$[^]*^kubectl apply -k switch$[^]*--replicas=0[^]*--replicas=1$/m,
  ],
  [
    'Helm',
    'the chart',
    HELM,
    /get values metallb -o json > (\S+)[^]*^then helm -n lb upgrade metallb [^]*controller.replicas=0[^]*--version 0.15.3 --reset-values -f \1$/m,
  ],
  [
    'Helm',
    'a parent chart',
    { ...HELM, others: { pools: [{ metadata: { name: 'a', annotations } }] } },
    /Change your parent chart/,
  ],
  [
    'Flux',
    'a HelmRelease',
    flux(),
    /chartRef: null[^]*chart: metallb$[^]*-n flux-system patch helmrelease\/metallb/m,
  ],
  [
    'Flux',
    'a HelmRelease in Git',
    flux({ 'kustomize.toolkit.fluxcd.io/name': 'apps' }),
    /In one commit, add/,
  ],
  ['Flux', 'a parent chart', flux({}, 'network'), /Change your parent chart/],
  [
    'Argo CD',
    'the chart',
    { ...ARGO, instance: 'metallb' },
    /rename-chart[^]*metallbNames: true[^]*^repoURL: \$\{CHARTS#oci:\/\/\}\nchart: metallb\ntargetRevision: 1.2.3$/m,
  ],
  ['Argo CD', 'a manifest', ARGO, /from-metallb[^]*Copy the folder switch/],
  [
    'metallb-operator',
    'its manifest',
    { ...OPERATOR, others: operator() },
    /manager --replicas=0[^]*--all --cascade=orphan[^]*kubectl replace/,
  ],
] as const) {
  test(`preflight: prints the steps for ${tool} with ${how}`, () => {
    const { installation, failed, text, steps } = run(given)
    assert.partialDeepStrictEqual(installation, {
      tool,
      namespace: 'lb',
      version: '0.15.3',
      mode: 'native',
    })
    assert.deepEqual(failed, [])
    assert.match(text, expected)
    assert.match(
      text,
      /NET_ADMIN.*patient[^]*(connectionForwarding: true[^]*releaseCordoned: true|- manifests\/connection-forwarding)[^]*The way back/,
    )
    assert.match(
      steps.at(-1)?.text ?? '',
      /still off.*failed node.*(deadNodes: protect|manifests\/dead-nodes)/,
    )
  })

  test(`preflight: each step for ${tool} with ${how} says what it deletes or overwrites`, () => {
    const { steps, wayBack } = run(given)
    assertHonest([...steps, ...wayBack])
  })

  test(`preflight: both ways for ${tool} with ${how} ignore kuberc, and no alert stays behind`, () => {
    const { steps, wayBack } = run(given)
    for (const [first] of [steps, wayBack]) assert.deepEqual(first?.commands, ['export KUBERC=off'])
    assert.match(wayBack.at(-1)?.text ?? '', /rules\.yaml.*BellwetherNoLeader/)
  })

  test(`preflight: the steps of a release for ${tool} with ${how} need no checkout and no registry`, () => {
    const { text } = run({ ...given, published: { registry: 'ghcr.io/a', url: 'https://b.test' } })
    assert.match(
      text,
      /^IMAGE=ghcr.io\/a\/bellwether\n(CHARTS=oci:\/\/ghcr.io\/a\/charts|FILES=https:\/\/b.test)$/m,
    )
    assert.doesNotMatch(text, /checkout|example|localhost|helm push|cp -R| charts\/|tag: .*TAG/)
    assert.match(text, /docs\/.* https:\/\/b.test\/bellwether-files.tar.gz/)
  })
}

test('preflight: neither another cluster nor a repeated step replaces the object for the way back', () => {
  for (const given of [flux(), { ...OPERATOR, others: operator() }]) {
    const { text } = run({ ...given, metadata: { ...given.metadata, uid: '0123abcd-4567' } })
    assert.match(
      text,
      /^test -s (switch\/metallb-0123abcd.json) \|\| .* > \1$[^]*The way back[^]*\1/m,
    )
  }
})

test('preflight: the way back with Helm keeps the version of Bellwether that runs by then', () => {
  const { wayBack } = run({ ...HELM, published: { registry: 'ghcr.io/a', url: '' } })
  const script = wayBack.flatMap(({ commands }) => commands).join('\n')
  assert.match(script, /VERSION=.* get metadata [^]*--version "\$\{VERSION:\?\}" .*replicas=0/)
  assert.doesNotMatch(script, /1\.2\.3/)
})

test("preflight: the way back with Helm takes Bitnami's chart from its own repository", () => {
  assert.match(run(BITNAMI).text, /^METALLB_CHARTS=.*bitnami$/m)
})

test('preflight: beside the replacement of kube-proxy, the steps promise no open connections', () => {
  const { text } = run({ ...HELM, cilium: { 'kube-proxy-replacement': 'true' } })
  assert.doesNotMatch(text, /survive|connectionForwarding|cordoned/i)
  assert.match(text, /Cilium has replaced kube-proxy[^]*--failure-detection=patient/)
  assert.doesNotMatch(text, /open-connections\.md/)
})

test('preflight: OVN-Kubernetes gets the same settings as Cilium', () => {
  const value = [daemonSet('openshift-ovn-kubernetes', 'ovnkube-node', 'release@sha256:0')]
  const { text } = run({ ...HELM, workloads: { value } })
  assert.doesNotMatch(text, /survive|connectionForwarding|cordoned/i)
  assert.match(text, /OVN-Kubernetes has replaced kube-proxy[^]*--failure-detection=patient/)
})

test('preflight: names the Local Services whose ready pods are on one node', () => {
  const check = (externalTrafficPolicy: string, second: { node: string; ready?: boolean }) => {
    const services = [service('web', { externalTrafficPolicy }, { ips: ['10.0.0.1'] })]
    const endpointSlices = [slice('web', [{ node: 'w1' }, second])]
    return /policy Local[^]*default\/web on w1/.test(
      run({ parts: { services, endpointSlices } }).text,
    )
  }
  assert.ok(check('Local', { node: 'w1' }))
  assert.ok(check('Local', { node: 'w2', ready: false }))
  assert.ok(!check('Local', { node: 'w2' }))
  assert.ok(!check('Cluster', { node: 'w1' }))
})

const frrK8s = {
  metadata: { name: 'metallb-frr-k8s', labels: { 'app.kubernetes.io/instance': 'metallb' } },
}

for (const [how, given, keep] of [
  ['Helm', HELM, 'resource-policy=keep'],
  ['a HelmRelease', flux(), 'resource-policy=keep'],
  [
    'a HelmRelease in Git',
    flux({ 'kustomize.toolkit.fluxcd.io/name': 'a' }),
    'resource-policy=keep',
  ],
  [
    'a Kustomization',
    { metadata: { labels: { 'kustomize.toolkit.fluxcd.io/name': 'a' } } },
    'prune=disabled --field-manager=flux',
  ],
  ['Argo CD', { ...ARGO, instance: 'metallb' }, 'sync-options=Prune=false'],
  ['kubectl', {}, 'nothing with --prune'],
] as readonly (readonly [string, Case, string])[]) {
  test(`preflight: with ${how}, frr-k8s outlasts MetalLB's speakers, and returns before them`, () => {
    const others = {
      ...given.others,
      workloads: [frrK8s, { metadata: { name: 'frr-k8s-daemon' } }],
    }
    const { text, steps, wayBack } = run({ ...given, others, parts: { bgpPeers: [peer('a')] } })
    assertHonest([...steps, ...wayBack])
    const order = [
      keep,
      '(bgpBackend: |- manifests/)frr-k8s',
      'rollout status daemonset',
      'kubectl bellwether preflight',
      'take the sessions over: .*(bgpBackend to native|remove manifests/frr-k8s).*no BFD until',
      'sed -i.bak .*frr-k8s.* switch/(values|release|kustomization).yaml',
      'rollout status daemonset',
      'Remove frr-k8s',
      'Restart each speaker that gets no BFD',
      'The way back',
      'OnDelete',
      'one node after another.*within ten minutes',
      'until .*vtysh.*Established',
    ]
    assert.match(text, new RegExp(order.join('[^]*')))
    assert.doesNotMatch(run({ ...given, others }).text, /frr-k8s|OnDelete/)
  })
}

test("preflight: reports the user's own FRRConfigurations if the steps remove frr-k8s", () => {
  const chart = { ...HELM, others: { workloads: [frrK8s] } }
  const manifest = {
    others: {
      workloads: [
        {
          metadata: { name: 'frr-k8s-daemon', labels: { 'app.kubernetes.io/instance': 'frr-k8s' } },
        },
      ],
    },
  }
  const named = (name: string) => ({ value: [{ name, namespace: 'lb', labels: {} }] })
  const frr = named('metallb-uplink')
  assert.match(run({ ...chart, frr }).text, /ERROR +frr-k8s .*lb\/metallb-uplink[^]*Not ready/)
  for (const [given, failed] of [
    [{ ...chart, frr: named('metallb-w1') }, []],
    [{ ...chart, frr: { unavailable: 'no permission' } }, ['warning frr-k8s']],
    [{ ...HELM, frr }, []],
    [{ ...manifest, frr }, []],
    [{ ...manifest, ...ARGO, frr }, ['error frr-k8s']],
  ] as const) {
    assert.deepEqual(run(given).failed, failed)
  }
})

for (const [given, reason] of [
  [{ tag: 'v0.12.1' }, /convert metallb/],
  [{ ...OPERATOR, others: operator({ 'olm.owner': 'x' }) }, /OLM/],
  [{ ...BITNAMI, others: { pools: [{ metadata: { name: 'a', annotations } }] } }, /extraDeploy/],
  [
    {
      pod: {
        volumes: [{ name: 'memberlist', secret: { secretName: 'a', items: [{ key: 'b' }] } }],
      },
    },
    /secretkey/,
  ],
  [{ metadata: { name: 'other' } }, /neither as in/],
  [
    { ...FLUX, others: { helmRelease: { unavailable: 'no permission' } } },
    /HelmRelease: no permission/,
  ],
  [
    {
      instance: 'metallb',
      metadata: { managedFields: [{ manager: 'Terraform' }] },
      others: { workloads: [frrK8s] },
      parts: { bgpPeers: [peer('a')] },
    },
    /would remove frr-k8s/,
  ],
] as const) {
  test(`preflight: prints no steps, and says why: ${reason.source}`, () => {
    const { steps, wayBack, failed, text } = run(given)
    assert.deepEqual([steps, wayBack, failed.at(-1)], [[], [], 'error steps'])
    assert.match(text, reason)
  })
}

for (const [given, failed, expected] of [
  [
    { tag: 'v0.13.9', metadata: { namespace: 'metallb-system' } },
    'error version',
    /metallb_enabled: false[^]*v0.14.9\/config/,
  ],
  [{ tag: 'main' }, 'unknown version', /names none/],
  [
    { ...HELM, container: { resources: { limits: { memory: '100Mi' } } } },
    'warning resource limits',
    /limits: null/,
  ],
  [
    { container: { args: ['-enable-pprof', '--lb-class', 'a'] } },
    'warning own settings',
    /drop --enable-pprof[^]*- --lb-class=a/,
  ],
  [
    {
      container: { env: [{ name: 'METALLB_ML_LABELS' }, { name: 'KUBERNETES_SERVICE_HOST' }] },
      podLabels: { team: 'a' },
      pod: { dnsPolicy: 'Default' },
    },
    'warning own settings',
    /drop variable KUBERNETES_SERVICE_HOST .*pod label team .*dnsPolicy /,
  ],
  [
    {
      ...BITNAMI,
      container: { args: ['--lb-class=a'], ports: [{ name: 'metrics', containerPort: 7472 }] },
    },
    'warning own settings',
    /Bitnami[^]*from metrics to metricshttps[^]*metricsPort: 7472[^]*- --lb-class=a[^]*tolerateMaster: false/,
  ],
  [
    { ...HELM, container: { resources: { requests: { cpu: '1', memory: '64Mi' } } } },
    'warning resource requests',
    /: controller memory 64Mi instead of 112Mi, speaker memory/,
  ],
  [
    {
      ...HELM,
      crds: {
        value: [{ name: 'ipaddresspools.metallb.io', release: undefined, versions: [] as [] }],
      },
    },
    'warning CRDs',
    /no step updates them/,
  ],
  [
    {
      ...HELM,
      others: {
        pools: [{ metadata: { name: 'a', annotations: { 'helm.sh/hook': 'post-install' } } }],
      },
    },
    'warning parent chart',
    /hooks/,
  ],
  [{ container: { env: [] } }, 'warning gossip', /from-metallb\nimages/],
  [
    { kernelVersion: '5.4.0-42-generic' },
    'warning kernels',
    /from-metallb\n +- manifests\/patient\nimages/,
  ],
  [
    { proxyMode: 'ipvs' },
    'error kube-proxy',
    /strictARP[^]*Not ready for the switch.*kube-proxy\n$/,
  ],
] as const) {
  test(`preflight: reports ${failed}`, () => {
    const report = run(given)
    assert.deepEqual(report.failed, [failed])
    assert.match(report.text, expected)
  })
}

test('preflight: says whether each Service keeps its address', () => {
  const services = [
    service('a', {}, { ips: ['10.0.0.1'] }),
    service('b', { loadBalancerIP: '10.0.0.3' }, { ips: ['10.0.0.2'] }),
  ]
  const report = run({ parts: { services } })
  assert.deepEqual(
    report.services.map(({ keeps }) => keeps),
    [true, false],
  )
  assert.match(report.text, /ERROR +addresses +default\/b has 10.0.0.2, and would get 10.0.0.3/)
})

test('preflight: peers that differ in source address or port keep their sessions, a duplicate does not', () => {
  const [first, second] = [{ sourceAddress: '10.1.0.11' }, { sourceAddress: '10.1.0.12' }]
  const bgpPeers = [
    peer('a', first),
    peer('b', second),
    peer('c', { ...first, peerPort: 1790 }),
    peer('d', second),
  ]
  const { nodes, text } = run({ parts: { bgpPeers } })
  assert.deepEqual(nodes[0], { node: 'w1', peers: ['a', 'b', 'c'], lostPeers: ['d'] })
  assert.match(text, /ERROR +BGP sessions +no session with d on w1, w2, w3/)
})

test('preflight: warns of a BGPPeer whose router has a session with Calico', () => {
  const spec = { myASN: 1, peerASN: 2, peerAddress: CALICO_ROUTER }
  const { failed } = run({ parts: { bgpPeers: [{ metadata: { name: 'router' }, spec }] } })
  assert.deepEqual(failed, ['warning other BGP daemons'])
})

test('preflight: offers the manifest for a single node by a remark, and only there', () => {
  const offer = run({}).checks.find(({ name }) => name === 'single node')
  assert.equal(offer?.remark, true)
  assert.match(offer.remedy ?? '', /docs\/single-node\.md.*no pings/)
  assert.equal(offerSingleNode(2), undefined)
})

test('preflight: the steps wait for the first leader, without which doctor reports an error', () => {
  assert.match(
    run({}).text,
    /wait --for=create lease\/bellwether-controller .*\n.*bellwether doctor/,
  )
})
