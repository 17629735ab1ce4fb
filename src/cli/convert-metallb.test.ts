import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parseAllDocuments, stringify } from 'yaml'
import { metallbWorkload } from '../../test/fakes/metallb-workloads.ts'
import { parseYamlDocuments } from '../adapters/yaml.ts'
import { runPlugin } from './run.ts'

const folder = mkdtempSync(join(tmpdir(), 'bellwether-convert-metallb-'))
after(() => rmSync(folder, { recursive: true }))
const input = (name: string) =>
  fileURLToPath(new URL(`../../test/support/inputs/${name}`, import.meta.url))
const parse = (text: string) =>
  parseAllDocuments(text)
    .map((document) => document.toJS() as { kind: string; metadata: { name: string } })
    .sort((a, b) => (a.kind + a.metadata.name < b.kind + b.metadata.name ? -1 : 1))

const convert = (file: string) => convertWith('-f', file)

async function convertWith(...argv: readonly string[]) {
  let [out, err] = ['', '']
  const exit = await runPlugin(['convert', 'metallb', ...argv], {
    writeOutput: (text) => (out += text),
    writeError: (text) => (err += text),
    applyStyle: (_, text) => text,
    isTerminal: false,
  })
  return { exit, out, err }
}

for (const name of ['layer2', 'bgp']) {
  test(`cli/convert-metallb: converts a ConfigMap for ${name}`, async () => {
    const { exit, out, err } = await convert(input(`metallb-0.12/${name}.yaml`))
    assert.deepEqual([exit, err], [0, ''])
    const expected = readFileSync(input(`metallb-0.12/${name}.expected.yaml`), 'utf8')
    assert.deepEqual(parse(out), parse(expected))
  })
}

test('cli/convert-metallb: converts configInline of a values file', async () => {
  const { exit, out } = await convert(input('values/config-inline.yaml'))
  assert.equal(exit, 0)
  assert.deepEqual(
    parse(out).map(({ kind }) => kind),
    ['IPAddressPool', 'L2Advertisement'],
  )
})

/** Content for `kubectl create configmap config --from-file=config`. */
const CONFIG = `peers:
- my-asn: 64500
  peer-asn: 64501
  peer-address: 10.0.0.1
  password: 0123
  router-id:
  node-selectors:
  - match-labels: { bgp: yes, rack: 7 }
address-pools:
- name: no
  protocol: bgp
  auto-assign: off
  addresses: [10.1.0.0/24]
  bgp-advertisements:
  # - aggregation-length: 32
`

for (const [what, content] of [
  ['a ConfigMap', JSON.stringify({ kind: 'ConfigMap', data: { config: CONFIG } })],
  ['its content', CONFIG],
] as const) {
  test(`cli/convert-metallb: reads texts in ${what} as MetalLB did, and kubectl reads the result alike`, async () => {
    const file = join(folder, what)
    writeFileSync(file, content)
    const { exit, out, err } = await convert(file)
    assert.deepEqual([exit, err], [0, ''])
    const [peer, pool, advertisement] = parseYamlDocuments(Buffer.from(out)) as {
      metadata: { name: string }
      spec: Record<string, unknown>
    }[]
    const { password, nodeSelectors } = peer?.spec ?? {}
    assert.equal(password, '0123')
    assert.deepEqual(nodeSelectors, [{ matchLabels: { bgp: 'yes', rack: '7' } }])
    assert.deepEqual([pool?.metadata.name, pool?.spec['autoAssign']], ['no', false])
    assert.deepEqual(advertisement?.spec, { ipAddressPools: ['no'] })
  })
}

test('cli/convert-metallb: makes names valid, and refuses what it does not know', async () => {
  const pool = { name: 'Shop_Floor', protocol: 'layer2', addresses: ['10.0.0.0/24'] }
  const run = (change: object) => {
    const file = join(folder, 'pool')
    writeFileSync(file, JSON.stringify({ 'address-pools': [{ ...pool, ...change }] }))
    return convert(file)
  }
  const { out } = await run({})
  assert.match(out, /^# "Shop_Floor" is now "shop-floor": .*\n[^#]*\n  name: shop-floor\n/)
  assert.match((await run({ protocol: 'l2' })).err, /protocol: Invalid option/)
  assert.match(
    (await run({ adresses: [] })).err,
    /unknown field "adresses", did you mean addresses\?/,
  )
  assert.match((await run({ addresses: ['x'] })).err, /IPAddressPool\/shop-floor/)
})

let count = 0
/** Runs the command on a file with these objects. */
function convertObjects(...objects: readonly (object | string)[]) {
  const file = join(folder, `${count++}.yaml`)
  const texts = objects.map((it) => (typeof it === 'string' ? it : stringify(it)))
  writeFileSync(file, texts.join('---\n'))
  return convert(file)
}

const configMap = (config: string, name = 'config') => ({
  kind: 'ConfigMap',
  metadata: { name },
  data: { config },
})
const hall = { name: 'hall', protocol: 'layer2', addresses: ['10.0.0.0/24'] }
const values = { configInline: { 'address-pools': [hall] } }
const VALUES = stringify(values)

for (const [what, object] of [
  ['a ConfigMap with the name of a Helm release', configMap(stringify(values.configInline), 'lb')],
  ['a HelmRelease', { kind: 'HelmRelease', spec: { values } }],
  [
    'an Application, which contains its history',
    {
      kind: 'Application',
      spec: { source: { helm: { values: VALUES } } },
      status: { history: [{ source: { helm: { values: VALUES.replace('hall', 'yard') } } }] },
    },
  ],
  ['JSON in an Application', { spec: { sources: [{ helm: { values: JSON.stringify(values) } }] } }],
  ['a HelmChart', { kind: 'HelmChart', spec: { valuesContent: VALUES } }],
  ['values of a chart that contains that of MetalLB', { metallb: values }],
  [
    'an AddressPool',
    {
      apiVersion: 'metallb.io/v1beta1',
      kind: 'AddressPool',
      metadata: { name: 'hall' },
      spec: { protocol: 'layer2', addresses: hall.addresses },
    },
  ],
] as const) {
  test(`cli/convert-metallb: finds the configuration in ${what}`, async () => {
    const { exit, out, err } = await convertObjects({ kind: 'Namespace' }, object)
    assert.deepEqual([exit, err], [0, ''])
    assert.deepEqual(
      parse(out).map(({ kind, metadata }) => `${kind}/${metadata.name}`),
      ['IPAddressPool/hall', 'L2Advertisement/hall'],
    )
  })
}

test('cli/convert-metallb: an AddressPool keeps the settings of its routes', async () => {
  const bgpAdvertisements = [{ aggregationLengthV6: 124, localPref: 50, communities: ['office'] }]
  const spec = { protocol: 'bgp', addresses: ['fd00::/120'], autoAssign: false, bgpAdvertisements }
  const communities = [{ name: 'office', value: '64500:1' }]
  const { exit, out } = await convertObjects(
    { kind: 'AddressPool', metadata: { name: 'a' }, spec },
    { kind: 'Community', metadata: { name: 'c' }, spec: { communities } },
  )
  assert.equal(exit, 0)
  const [advertisement, pool] = parseYamlDocuments(Buffer.from(out))
    .map((it) => (it as { spec: object }).spec)
    .toReversed()
  assert.deepEqual(advertisement, { ipAddressPools: ['a'], ...bgpAdvertisements[0] })
  assert.deepEqual(pool, { addresses: ['fd00::/120'], autoAssign: false })
})

test('cli/convert-metallb: reads AddressPools and their communities from the cluster', async () => {
  const bgpAdvertisements = [{ communities: ['office'] }]
  const spec = { protocol: 'bgp', addresses: ['10.0.0.0/24'], bgpAdvertisements }
  const communities = [{ name: 'office', value: '64500:1' }]
  const lists: Readonly<Record<string, object>> = {
    daemonsets: metallbWorkload('speaker'),
    addresspools: { metadata: { name: 'hall' }, spec },
    communities: { metadata: { name: 'c' }, spec: { communities } },
  }
  const server = createServer(({ url = '' }, response) => {
    const item = lists[/([^/?]+)(?:\?|$)/.exec(url)?.[1] ?? '']
    // MetalLB 0.13 ignores the ConfigMap.
    assert.ok(item, url)
    response.end(JSON.stringify({ metadata: {}, items: [item] }))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const kubeconfig = join(folder, 'kubeconfig')
  const clusters = [{ name: 'a', cluster: { server: `http://127.0.0.1:${port}` } }]
  const contexts = [{ name: 'a', context: { cluster: 'a', user: 'a' } }]
  const users = [{ name: 'a', user: { token: 'x' } }]
  const config = { clusters, contexts, users, 'current-context': 'a' }
  writeFileSync(kubeconfig, JSON.stringify(config))
  const { exit, out, err } = await convertWith(`--kubeconfig=${kubeconfig}`)
  server.close()
  server.closeAllConnections()
  assert.deepEqual([exit, err], [0, ''])
  assert.deepEqual(
    parse(out).map(({ kind, metadata }) => `${kind}/${metadata.name}`),
    ['BGPAdvertisement/hall-1', 'IPAddressPool/hall'],
  )
  assert.match(out, /namespace: lb$/m)
})

test('cli/convert-metallb: different pools get different, valid names', async () => {
  const names = ['Shop', 'shop', 'SHOP', '机房', 'Склад', 'a_._b']
  const pools = names.map((name, i) => ({ ...hall, name, addresses: [`10.0.${i}.0/24`] }))
  const { exit, out } = await convertObjects({ 'address-pools': pools })
  assert.equal(exit, 0)
  const found = parse(out).filter(({ kind }) => kind === 'IPAddressPool')
  const results = found.map(({ metadata }) => metadata.name)
  assert.equal(new Set(results).size, names.length)
  for (const name of results) assert.match(name, /^[a-z0-9]+(?:[.-][a-z0-9]+)*$/)
  assert.ok(results.includes('shop') && results.includes('a.b'))
  assert.match(out, /# "机房" is now "pool-/)
})

test('cli/convert-metallb: routers of different racks can have the same address', async () => {
  const peer = { 'my-asn': '4.200000001e+09', 'peer-asn': 64501, 'peer-address': '::ffff:10.0.0.1' }
  const inRack = (rack: string) => ({
    ...peer,
    'node-selectors': [{ 'match-labels': { rack } }],
  })
  const { exit, out } = await convertObjects({ peers: [inRack('a'), inRack('b')] })
  assert.equal(exit, 0)
  const [first, second] = parseYamlDocuments(Buffer.from(out)) as { spec: object }[]
  const spec = { myASN: 4_200_000_001, peerASN: 64501, peerAddress: '10.0.0.1' }
  assert.deepEqual(first?.spec, { ...spec, nodeSelectors: [{ matchLabels: { rack: 'a' } }] })
  assert.deepEqual(second?.spec, { ...spec, nodeSelectors: [{ matchLabels: { rack: 'b' } }] })
  const { err } = await convertObjects({ peers: [inRack('a'), inRack('a')] })
  assert.match(err, /peer 10\.0\.0\.1 already exists as peer1/)
})

const TEXT = stringify(values.configInline)
const ROUTER = 'my-asn: 1, peer-asn: 2, peer-address: 10.0.0.1'

for (const [what, other] of [
  ['a BGPAdvertisement with peers', { kind: 'BGPAdvertisement', spec: { peers: ['rack-switch'] } }],
  ['a Secret with the key config', { kind: 'Secret', data: { config: 'c2VjcmV0' } }],
  ['the ConfigMap of another program', configMap('listen: 80', 'app')],
  ['another ConfigMap of the same name', configMap('a: [')],
  ['a script that mentions its keys', configMap('cat <<E\naddress-pools: [\nE', 'script')],
  ['an AddressPool of another group', { apiVersion: 'example.com/v1', kind: 'AddressPool' }],
  ['an object with a repeated key', 'kind: Pod\nspec: {}\nspec: {}\n'],
] as const) {
  test(`cli/convert-metallb: ignores ${what} beside the ConfigMap`, async () => {
    const alone = await convertObjects(configMap(TEXT))
    assert.equal(alone.exit, 0)
    assert.deepEqual(await convertObjects(other, configMap(TEXT)), alone)
  })
}

test('cli/convert-metallb: prefers the ConfigMap to values in other objects, and names them', async () => {
  const release = { kind: 'HelmRelease', metadata: { name: 'lb' }, spec: { values } }
  const { exit, out } = await convertObjects(release, configMap(TEXT.replace('hall', 'yard')))
  assert.equal(exit, 0)
  assert.match(out, /^# \S+ HelmRelease\/lb spec\.values\.configInline is not converted: [^]*yard/)
})

for (const [written, expected] of [
  ["password: 'k7${Tq}x9'", { password: 'k7${Tq}x9' }],
  ['password: 0o17', { password: '0o17' }],
  ['peer-port: 0, hold-time: "", bfd-profile: "", router-id: "", source-address: ""', {}],
  ['peer-port: 0263', { peerPort: 179 }],
  ['keepalive-time: 10s', { keepaliveTime: '10s', holdTime: '90s' }],
  ['node-selectors: [match-labels: { edge: }]', { nodeSelectors: [{ matchLabels: { edge: '' } }] }],
] as const) {
  test(`cli/convert-metallb: a peer with ${written} means what it meant to MetalLB`, async () => {
    const { exit, out } = await convertObjects(configMap(`peers:\n- { ${ROUTER}, ${written} }`))
    assert.equal(exit, 0)
    const [peer] = parseYamlDocuments(Buffer.from(out)) as { spec: object }[]
    assert.deepEqual(peer?.spec, { myASN: 1, peerASN: 2, peerAddress: '10.0.0.1', ...expected })
  })
}

test('cli/convert-metallb: values reach MetalLB as Helm reads them', async () => {
  const { out } = await convertObjects(`configInline: { peers: [{ ${ROUTER}, password: 0123 }] }`)
  assert.match(out, /password: "83"/)
  assert.match(out, /^# \S+ line 1: the password counts as a number, as in kubectl and Helm/)
})

test('cli/convert-metallb: has a comment for each value that is not read as written, also in embedded values', async () => {
  const text = `configInline:\n  peers: []\n  peers: [{ ${ROUTER}, password: yes }]`
  const application = { kind: 'Application', metadata: { name: 'lb' }, spec: { values: text } }
  const { out } = await convertObjects(application, 'kind: Pod\nmode: 0644\n')
  assert.match(
    out,
    /^# .* spec\.values: line 3: "peers" is already in line 2.*\n# .* the password counts as a boolean.*\napiVersion/,
  )
  const literal = await convertObjects(configMap(`peers: [{ ${ROUTER}, password: 0123 }]`))
  assert.doesNotMatch(literal.out, /counts as/)
})

for (const [what, object, message] of [
  [
    'a placeholder',
    configMap(TEXT.replace('10.0.0.0/24', '{{ lb_range }}')),
    /^\S+\.yaml: ConfigMap\/config data\.config: address-pools\[hall\]\.addresses\[0\]: {{ lb_range }} is a placeholder: render/,
  ],
  [
    'a variable',
    VALUES.replace('10.0.0.0/24', '${LB_RANGE}'),
    /address-pools\[hall\]\.addresses\[0\]: \${LB_RANGE} is a placeholder: render the file first/,
  ],
  [
    'an encrypted text',
    configMap('ENC[AES256_GCM,data:eA==,type:str]'),
    /^\S+\.yaml: ConfigMap\/config data\.config: the text is encrypted: decrypt the file first/,
  ],
  [
    'two lists with the same key',
    configMap(`${TEXT}${TEXT.replace('hall', 'yard')}`),
    /data\.config: line 6: "address-pools" is already in line 1/,
  ],
  [
    'a placeholder without quotes as a password',
    configMap(`peers:\n- { ${ROUTER}, password: {{ secret }} }`),
    /peers\[0\]\.password: a part of it is a placeholder/,
  ],
  [
    'a misspelled key of the whole configuration',
    configMap(TEXT.replace('address-pools', 'adress-pools')),
    /data\.config: unknown field "adress-pools", did you mean address-pools\?/,
  ],
  [
    'an invalid pool with control characters in its name',
    { 'address-pools': [{ ...hall, name: 'b\u001b[31mX\u202eY\nZ', protocol: 'l2' }] },
    /^\S+\.yaml: address-pools\[b \[31mX Y Z\]\.protocol: [ -~]+\n$/,
  ],
  [
    'pools that overlap',
    { 'address-pools': [hall, { ...hall, name: 'yard' }] },
    /IPAddressPool\/yard spec\.addresses.* overlaps /,
  ],
  [
    'routes in a pool for layer 2',
    { 'address-pools': [{ ...hall, 'bgp-advertisements': [{ localpref: 1 }] }] },
    /address-pools\[hall\]\.bgp-advertisements: expected none with protocol layer2/,
  ],
  [
    'a pool that is too long for the API server',
    JSON.stringify({
      'address-pools': [
        {
          ...hall,
          addresses: Array.from({ length: 8193 }, (_, i) => `fd00::${i.toString(16)}/128`),
        },
      ],
    }),
    /IPAddressPool\/hall spec\.addresses: expected at most 8192 entries, got 8193: join entries/,
  ],
  [
    'an AddressPool without a name',
    { kind: 'AddressPool' },
    /AddressPools: address-pools\[0\]\.name: /,
  ],
  [
    'two pools with the same name',
    { 'address-pools': [hall, { ...hall, addresses: ['10.0.1.0/24'] }] },
    /"hall" is there twice: give each entry its own name/,
  ],
] as const) {
  test(`cli/convert-metallb: names the cause and the place of ${what}`, async () => {
    const { exit, out, err } = await convertObjects(object)
    assert.deepEqual([exit, out], [1, ''])
    assert.match(err, message)
  })
}

test('cli/convert-metallb: without a configuration, names what may hide it', async () => {
  const { exit, err } = await convertObjects({ kind: 'HelmRelease', spec: { values: 'ENC[x]' } })
  assert.equal(exit, 2)
  assert.match(
    err,
    /^expected one ConfigMap .*, got 0\n\S+\.yaml: HelmRelease\/ spec\.values: the text is encr/,
  )
})

test('cli/convert-metallb: refuses an anchor that contains itself', async () => {
  const file = join(folder, 'cycle.yaml')
  writeFileSync(file, 'metallb: &a\n  values: *a\n')
  const { exit, err } = await convert(file)
  assert.equal(exit, 2)
  assert.match(err, /line 2: the anchor contains itself/)
})
