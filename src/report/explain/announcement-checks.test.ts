/** Faults that keep nodes from announcing a Service that has an address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testExplain, web } from '../../../test/fakes/explain-cases.ts'
import {
  advertisement,
  healthy,
  l2Status,
  node,
  pod,
  pool,
  service,
  slice,
  view,
} from '../../../test/fakes/snapshot.ts'
import type { Parts } from '../../../test/fakes/snapshot.ts'
import { explain } from './explain.ts'

const EXCLUDE_LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'

const conflictEvent = (reason: string, message: string) => ({
  involvedObject: { kind: 'Service', namespace: 'default', name: 'web' },
  type: 'Warning',
  reason,
  message,
  lastTimestamp: '2026-01-02T03:00:00Z',
})

const withConflict = (name: string) => {
  const host = { mac: '02:00:00:00:00:99', kind: 'foreignHost', speaker: null }
  const conflicts = [{ ip: '10.0.0.1', interface: 'eth0', ...host }]
  return { [name]: view(name, { packet: { conflicts } }) }
}

/** A Service that shares the address of `default/web`. */
const sharing = (name: string, port: number) =>
  service(
    name,
    {
      externalTrafficPolicy: 'Local',
      selector: { app: 'web' },
      ports: [{ protocol: 'TCP', port }],
    },
    { ips: ['10.0.0.1'], annotations: { 'metallb.io/allow-shared-ip': 'key' } },
  )

const withAddresses = (...addresses: string[]) =>
  Object.fromEntries(
    ['w1', 'w2', 'w3'].map((name) => {
      const interfaces = [{ name: 'eth0', mac: '02:00:00:00:00:01', addresses }]
      return [name, view(name, { interfaces })]
    }),
  )

test('explain: neither an event about a resolved conflict nor one about a former address is a conflict', () => {
  const explainWith = (parts: Parts) => explain(healthy({ views: {}, ...parts }), 'default/web')
  // A node that was cut off writes its events late.
  const late = conflictEvent('DuplicateAnnouncement', '10.0.0.1 is also announced by the node at x')
  assert.equal(explainWith({ events: [late] }).advice.split(';')[0], 'nothing to fix')
  const former = conflictEvent('AddressConflict', '10.0.0.7 is also used by a host')
  const conflicts = explainWith({ events: [former], l2Statuses: [] }).checks.at(-1)
  assert.deepEqual([conflicts?.name, conflicts?.status], ['conflicts', 'unknown'])
})

testExplain([
  {
    name: 'the address is not in the network of the nodes',
    parts: { views: withAddresses('10.1.0.3/16', 'fe80::1/64') },
    check: 'subnet',
    status: 'warning',
    fix: 'IPAddressPool/first',
    advice: /^use a pool in the network of the nodes, or add a route for 10\.0\.0\.1-10\.0\.0\.9 /,
  },
  {
    name: 'one of two interfaces is misspelled',
    parts: { l2Advertisements: [advertisement('all', { interfaces: ['eth0', 'eht1'] })] },
    check: 'interfaces',
    status: 'warning',
    fix: 'L2Advertisement/all',
    advice: /^correct eht1 in spec\.interfaces of L2Advertisement all, /,
  },
  {
    name: 'the addresses are in two pools, and only one is advertised',
    parts: {
      services: [
        web({ clusterIPs: ['10.96.0.1', 'fd00:96::1'] }, { ips: ['10.0.0.1', 'fd00::1'] }),
      ],
      pools: [pool('four', ['10.0.0.0/24']), pool('six', ['fd00::/124'])],
      l2Advertisements: [advertisement('four', { ipAddressPools: ['four'] })],
      bgpAdvertisements: [advertisement('other', { ipAddressPools: ['four'] })],
      endpointSlices: ['IPv4', 'IPv6'].map((addressType) => ({
        ...slice('web', [{ node: 'w1' }]),
        addressType,
      })),
    },
    check: 'advertisement',
    status: 'warning',
    fix: 'IPAddressPool/six',
    advice: /^create an L2Advertisement with spec\.ipAddressPools: \[six\]$/,
    reason: 'noMatchingAdvertisement',
  },
  {
    name: 'externalTrafficPolicy Local, and no endpoint on a selected node',
    parts: {
      services: [web({ externalTrafficPolicy: 'Local' })],
      l2Advertisements: [
        advertisement('all', {
          nodeSelectors: [{ matchLabels: { 'kubernetes.io/hostname': 'w3' } }],
        }),
      ],
    },
    check: 'candidates',
    fix: 'Service/default/web',
    advice: /^run a pod of Service default\/web on an eligible node \(w3\), or set /,
  },
  {
    name: 'there is no L2Advertisement',
    parts: { l2Advertisements: [] },
    check: 'advertisement',
    fix: 'IPAddressPool/first',
    advice: /^create an L2Advertisement with spec\.ipAddressPools: \[first\]$/,
    reason: 'noMatchingAdvertisement',
  },
  {
    name: 'the L2Advertisement selects other Services',
    parts: {
      l2Advertisements: [
        advertisement('some', { serviceSelectors: [{ matchLabels: { tier: 'x' } }] }),
      ],
    },
    check: 'advertisement',
    fix: 'L2Advertisement/some',
    advice: /^give Service default\/web the labels that L2Advertisement some selects, or change /,
    reason: 'noMatchingAdvertisement',
  },
  {
    name: 'serviceSelectors with a shared address',
    parts: {
      services: [
        web({}, { annotations: { 'metallb.io/allow-shared-ip': 'a' }, labels: { tier: 'x' } }),
      ],
      l2Advertisements: [
        advertisement('some', { serviceSelectors: [{ matchLabels: { tier: 'x' } }] }),
      ],
    },
    check: 'advertisement',
    fix: 'L2Advertisement/some',
    advice: /^remove metallb\.io\/allow-shared-ip from Service default\/web, or /,
    reason: 'sharedIPWithServiceSelector',
  },
  {
    name: 'the nodeSelectors match no node',
    parts: {
      l2Advertisements: [
        advertisement('edge', { nodeSelectors: [{ matchLabels: { role: 'edge' } }] }),
      ],
    },
    check: 'candidates',
    fix: 'L2Advertisement/edge',
    advice: /^change spec\.nodeSelectors of L2Advertisement edge to select an eligible node/,
    reason: 'noEligibleNode',
  },
  {
    name: 'all nodes are excluded',
    parts: { nodes: ['w1', 'w2', 'w3'].map((name) => node(name, { [EXCLUDE_LABEL]: '' })) },
    check: 'candidates',
    fix: 'Node/w1',
    advice:
      /^remove the label from node w1: kubectl label node w1 node\.kubernetes\.io\/exclude-from-external-load-balancers-$/,
  },
  {
    name: 'the only node is drained',
    parts: { nodes: [node('w1', { [EXCLUDE_LABEL]: 'bellwether-drain' })] },
    check: 'candidates',
    fix: 'Node/w1',
    advice: /kubectl bellwether undrain w1$/,
  },
  {
    name: 'no node has the listed interface',
    parts: { l2Advertisements: [advertisement('all', { interfaces: ['bond7'] })] },
    check: 'interfaces',
    fix: 'L2Advertisement/all',
    advice: /^correct bond7 in spec\.interfaces of L2Advertisement all, or bring the interface up$/,
  },
  {
    name: 'no node has the listed interface, according to an event',
    parts: {
      l2Advertisements: [advertisement('all', { interfaces: ['bond7'] })],
      l2Statuses: [],
      views: {},
      events: [
        conflictEvent(
          'announceFailed',
          'the interfaces specified by LB IP "10.0.0.1" don\'t exist',
        ),
      ],
    },
    check: 'interfaces',
    fix: 'L2Advertisement/all',
    advice: /^correct bond7 in spec\.interfaces of L2Advertisement all/,
  },
  {
    name: 'no speaker is ready',
    parts: {
      pods: [pod('controller', 'w1'), ...['w1', 'w2', 'w3'].map((it) => pod('speaker', it, false))],
      l2Statuses: [],
    },
    check: 'speakers',
    fix: 'Pod/metallb-system/speaker-w1',
    advice:
      /^find out why the speaker of node w1 is not ready: kubectl -n metallb-system describe /,
  },
  {
    name: 'there is no speaker',
    parts: { pods: [pod('controller', 'w1')], l2Statuses: [] },
    check: 'speakers',
    fix: 'DaemonSet/metallb-system/speaker',
    advice: /^find out why there is no speaker/,
  },
  {
    name: 'one node is down',
    parts: {
      nodes: [node('w1'), node('w2'), node('w3', {}, false)],
      pods: [
        pod('controller', 'w1'),
        pod('speaker', 'w1'),
        pod('speaker', 'w2'),
        pod('speaker', 'w3', false),
      ],
    },
    check: 'speakers',
    status: 'warning',
    fix: 'Node/w3',
    advice: /^repair node w3/,
  },
  {
    name: 'the owner has failed, so the log of its speaker cannot be read',
    parts: {
      pods: [
        pod('controller', 'w1'),
        ...['w1', 'w2', 'w3'].map((it) => pod('speaker', it, it !== 'w3')),
      ],
      views: {
        w1: view('w1', {
          gossip: { members: [{ name: 'w3', state: 'dead', deathCause: 'nodeGone' }] },
        }),
        w3: 'no route to host',
      },
    },
    check: 'speakers',
    status: 'warning',
    fix: 'Node/w3',
    advice: /^repair node w3$/,
  },
  {
    name: 'an address conflict, detected by a speaker',
    parts: { views: withConflict('w2') },
    check: 'conflicts',
    fix: 'Service/default/web',
    advice:
      /^change the address of the host with MAC 02:00:00:00:00:99, or remove the address from /,
  },
  {
    name: 'a conflict between speakers that agree about the owner again',
    parts: {
      views: {
        w3: view('w3', {
          packet: {
            conflicts: [
              {
                ip: '10.0.0.1',
                mac: '02:00:00:00:00:02',
                interface: 'eth0',
                kind: 'speaker',
                speaker: '172.18.0.2',
              },
            ],
          },
        }),
      },
    },
    check: 'conflicts',
    status: 'warning',
    fix: 'Service/default/web',
    advice: /^wait a moment: the speakers agree about the owner; /,
  },
  {
    name: 'an address conflict, according to the condition',
    parts: {
      l2Statuses: [
        l2Status('web', 'w3', {
          conditions: [
            {
              type: 'AddressConflict',
              status: 'True',
              reason: 'ForeignHost',
              message: '10.0.0.1 is also used by MAC x',
            },
          ],
        }),
      ],
      views: {},
    },
    check: 'conflicts',
    fix: 'Service/default/web',
    advice: /^change the address of the host with MAC x, /,
  },
  {
    name: 'an address conflict, according to an event',
    parts: {
      views: {},
      l2Statuses: 'no permission',
      events: [conflictEvent('AddressConflict', '10.0.0.1 is also used by another host')],
    },
    check: 'conflicts',
    fix: 'Service/default/web',
    advice: /^change the address of the host with this address, or remove /,
  },
  {
    name: 'the owner yields to a foreign host',
    parts: { l2Statuses: [], views: withConflict('w3') },
    check: 'owner',
    fix: 'Service/default/web',
    advice: /^change the address of the host with MAC 02:00:00:00:00:99/,
  },
  {
    name: 'the speakers disagree about the owner',
    parts: {
      views: {
        w2: view('w2'),
        w1: view('w1', { owners: [{ service: 'default/web', ip: '10.0.0.1', owner: 'w1' }] }),
      },
    },
    check: 'gossip',
    fix: 'DaemonSet/speaker',
    advice: /^run kubectl bellwether doctor/,
  },
  {
    name: 'a speaker reports a blocked port',
    parts: {
      views: {
        w2: view('w2', {
          problems: [{ reason: 'GossipPortBlocked', message: 'no TCP. Allow TCP' }],
        }),
      },
    },
    check: 'gossip',
    status: 'warning',
    fix: 'Node/w2',
    advice: /^allow TCP$/,
  },
  {
    name: 'kube-proxy on the owner does not answer',
    parts: {
      views: {
        w2: view('w2', {
          problems: [{ reason: 'GossipPortBlocked', message: 'no TCP. Allow TCP' }],
        }),
        w3: view('w3', {
          problems: [{ reason: 'KubeProxyNotResponding', message: 'it hangs. Restart it' }],
        }),
      },
    },
    check: 'gossip',
    fix: 'Node/w3',
    advice: /^restart it$/,
  },
  {
    name: 'no node announces the Service',
    parts: { l2Statuses: [] },
    check: 'owner',
    fix: 'Service/default/web',
    advice:
      /^wait a moment; if node w3 still does not .* kubectl -n metallb-system logs speaker-w3$/,
  },
  {
    name: 'the owner of the shared address has no endpoint of the Service',
    parts: {
      services: [sharing('web', 80), sharing('mail', 25), sharing('dns', 53)],
      endpointSlices: [
        slice('web', [{ node: 'w1' }]),
        slice('mail', [{ node: 'w2' }]),
        slice('dns', [{ node: 'w2' }]),
      ],
      l2Statuses: [],
      views: {},
    },
    check: 'owner',
    fix: 'Service/default/web',
    advice: /^run a ready pod of this Service on w2, give it its own address, or /,
    reason: 'noEndpointOnOwner',
  },
  {
    name: 'the owner has no speaker any more',
    parts: { l2Statuses: [l2Status('web', 'w9')] },
    check: 'owner',
    status: 'warning',
    fix: 'Node/w9',
    advice: /^wait a moment: another node takes over from w9/,
  },
])
