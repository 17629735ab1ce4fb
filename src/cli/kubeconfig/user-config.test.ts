/** Kubeconfigs that kubectl accepts, against a local HTTP server. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { NODES } from '../../ports/resources.ts'
import { parseArguments } from '../arguments.ts'
import { COMMANDS } from '../commands.ts'
import { complete } from '../complete.ts'
import { connect } from '../connection.ts'

const received: IncomingMessage[] = []
const server = createServer((request, response) => {
  received.push(request)
  response.end('{"metadata":{},"items":[]}')
})
let folder: string
const environment = { ...process.env }
before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'bellwether-kubeconfig-'))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
})
after(() => {
  server.close()
  server.closeAllConnections()
  rmSync(folder, { recursive: true })
})
beforeEach(() => {
  received.splice(0)
  process.env['KUBERC'] = 'off'
})
afterEach(() => {
  for (const name of ['KUBERC', 'HOME', 'PATH']) {
    if (name in environment) process.env[name] = environment[name]
    else delete process.env[name]
  }
})

/** Connects as `kubectl bellwether` does. */
function connectAs(user: object, others: object = {}) {
  const { port } = server.address() as AddressInfo
  const path = join(folder, 'config')
  const config = {
    clusters: [
      { name: 'c', cluster: { server: `http://127.0.0.1:${port}` } },
      { name: 'empty', cluster: { server: '' } },
    ],
    users: [{ name: 'u', user }],
    contexts: [
      { name: 'x', context: { cluster: 'c', user: 'u', namespace: 'dev' } },
      { name: 'leftover', context: { namespace: 'dev' } },
    ],
    'current-context': 'x',
    ...others,
  }
  writeFileSync(path, JSON.stringify(config))
  const parsed = parseArguments(['status', '--kubeconfig', path, '--request-timeout', '5s'])
  assert.deepEqual(parsed.problems, [])
  return connect(parsed.options)
}

test('cli/kubeconfig: reads UTF-16, as Windows PowerShell writes it', () => {
  const path = fileURLToPath(
    new URL('../../../test/support/inputs/kubeconfig/utf-16.yaml', import.meta.url),
  )
  const parsed = parseArguments(['status', '--kubeconfig', path, '--context', 'nope'])
  assert.deepEqual(parsed.problems, [])
  assert.throws(() => connect(parsed.options), {
    message: 'there is no context "nope"; existing contexts: lab',
  })
})

test('cli/kubeconfig: names the file that is no YAML', () => {
  const path = join(folder, 'broken')
  writeFileSync(path, 'clusters: [')
  const parsed = parseArguments(['status', '--kubeconfig', path])
  assert.deepEqual(parsed.problems, [])
  assert.throws(() => connect(parsed.options), /bellwether-kubeconfig-.*broken: .* line 1/)
})

test('cli/kubeconfig: names a deleted current context, and the existing ones', () => {
  assert.throws(() => connectAs({}, { 'current-context': 'old' }), {
    message: /^the current context "old" does not exist: .*; existing contexts: leftover, x$/,
  })
})

test('cli/kubeconfig: entries that are not in use may be incomplete', async () => {
  const { cluster, namespace } = connectAs({ token: 't' })
  await cluster.list(NODES, {})
  assert.equal(received[0]?.headers.authorization, 'Bearer t')
  assert.equal(namespace, 'dev')
})

test('cli/kubeconfig: a token file is relative to the kubeconfig', async () => {
  writeFileSync(join(folder, 'token'), 'from-file')
  await connectAs({ tokenFile: 'token', token: 'other' }).cluster.list(NODES, {})
  assert.equal(received[0]?.headers.authorization, 'Bearer from-file')
})

test('cli/kubeconfig: impersonates a user with groups, UID and extra fields', async () => {
  const { cluster } = connectAs({
    username: 'admin',
    password: 'secret',
    as: 'jane',
    'as-uid': '7',
    'as-groups': ['dev', 'ops'],
    'as-user-extra': { 'example.com/scope': ['a', 'b'] },
  })
  await cluster.list(NODES, {})
  const { headersDistinct: headers } = received[0] ?? assert.fail()
  assert.deepEqual(headers['authorization'], [`Basic ${btoa('admin:secret')}`])
  assert.deepEqual(headers['impersonate-user'], ['jane'])
  assert.deepEqual(headers['impersonate-uid'], ['7'])
  assert.deepEqual(headers['impersonate-group'], ['dev', 'ops'])
  assert.deepEqual(headers['impersonate-extra-example.com%2fscope'], ['a', 'b'])
})

test('cli/kubeconfig: uses the proxy of the environment', async (t) => {
  const { port } = server.address() as AddressInfo
  process.env['HTTP_PROXY'] = `127.0.0.1:${port}`
  t.after(() => delete process.env['HTTP_PROXY'])
  const clusters = [{ name: 'c', cluster: { server: 'http://api.test:8080' } }]
  await connectAs({ token: 't' }, { clusters }).cluster.list(NODES, {})
  assert.match(received[0]?.url ?? '', /^http:\/\/api\.test:8080\/api\/v1\/nodes/)
})

/** Returns the user of a login command, which logs the variable for each run. */
function withCommand(script: string, exec: object = {}) {
  const log = join(folder, 'runs')
  mkdirSync(join(folder, 'bin'), { recursive: true })
  writeFileSync(log, '')
  const text = `#!/bin/sh\necho "$KUBERNETES_EXEC_INFO" >> '${log}'\n${script}\n`
  writeFileSync(join(folder, 'bin/login'), text, { mode: 0o755 })
  const apiVersion = 'client.authentication.k8s.io/v1'
  const user = { exec: { apiVersion, command: './bin/login', interactiveMode: 'Never', ...exec } }
  const runs = () =>
    readFileSync(log, 'utf8')
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line) as { spec: object })
  return { user, runs }
}

const credential = (status: object) => `echo '${JSON.stringify({ status })}'`

test('cli/kubeconfig: all requests share one run of the login command', async () => {
  const { user, runs } = withCommand(credential({ token: 'exec' }), { provideClusterInfo: true })
  const { cluster } = connectAs(user)
  await Promise.all([1, 2, 3].map(() => cluster.list(NODES, {})))
  assert.deepEqual(
    received.map(({ headers }) => headers.authorization),
    Array<string>(3).fill('Bearer exec'),
  )
  assert.equal(runs().length, 1)
  assert.match(JSON.stringify(runs()[0]?.spec), /^{"interactive":false,"cluster":{"server":"http:/)
})

for (const [what, script, exec, message] of [
  ['fails', 'exit 3', {}, /bin\/login: exit code 3\nInstall it/],
  ['needs a terminal', '', { interactiveMode: 'Always' }, /needs a terminal/],
  ['does not exist', '', { command: 'no-such-login' }, /ENOENT/],
  ['returns no credential', 'echo {}', {}, /status/],
] as const) {
  test(`cli/kubeconfig: reports a login command that ${what}`, async () => {
    const { user } = withCommand(script, { installHint: 'Install it', ...exec })
    await assert.rejects(connectAs(user).cluster.list(NODES, {}), message)
    assert.equal(received.length, 0)
  })
}

const PREFERENCE = 'apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\n'
const DENY = 'credentialPluginPolicy: DenyAll'
const allow = (entry: string) =>
  `credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{ ${entry} }]`

/** Writes the kuberc to its usual place, and puts the login command on the PATH. */
function useKuberc(policy: string): void {
  mkdirSync(join(folder, '.kube'), { recursive: true })
  writeFileSync(join(folder, '.kube/kuberc'), PREFERENCE + policy.replace('FOLDER', folder))
  Object.assign(process.env, { KUBERC: '', HOME: folder, PATH: join(folder, 'bin') })
}

for (const [what, policy, refusal] of [
  ['no policy', ''],
  ['AllowAll', 'credentialPluginPolicy: AllowAll'],
  ['its name in the allowlist', allow('command: login')],
  ['its path in the allowlist of kubectl 1.35', allow('name: FOLDER/bin/login')],
  ['DenyAll', DENY, /may not run: .*login: credentialPluginPolicy is DenyAll in .*kuberc$/],
  ['DenyAll in a second document', `---\n${PREFERENCE}${DENY}`, /is DenyAll/],
  ['another path in the allowlist', allow('command: FOLDER/login'), /Allowlist lacks/],
  ['a misspelled policy', 'credentialPluginPolicy: denyall', /cannot read the policy/],
  ['no allowlist', 'credentialPluginPolicy: Allowlist', /expected credentialPluginAllowlist/],
] as const) {
  test(`cli/kubeconfig: ${refusal ? 'refuses' : 'runs'} a login command if the kuberc has ${what}`, async () => {
    const { user, runs } = withCommand(credential({ token: 'exec' }))
    useKuberc(policy)
    const request = connectAs(user).cluster.list(NODES, {})
    await (refusal ? assert.rejects(request, refusal) : request)
    assert.equal(runs().length, refusal ? 0 : 1)
  })
}

test('cli/kubeconfig: KUBERC names another kuberc, or none', async () => {
  const { user, runs } = withCommand(credential({ token: 'exec' }))
  useKuberc(DENY)
  process.env['KUBERC'] = join(folder, 'missing')
  await assert.rejects(connectAs(user).cluster.list(NODES, {}), /missing: ENOENT/)
  process.env['KUBERC'] = 'off'
  await connectAs(user).cluster.list(NODES, {})
  assert.equal(runs().length, 1)
})

test('cli/kubeconfig: runs the allowed file, whatever PATH the kubeconfig sets', async () => {
  const env = [{ name: 'PATH', value: folder }]
  const { user, runs } = withCommand(credential({ token: 'exec' }), { command: 'login', env })
  useKuberc(allow('command: login'))
  await connectAs(user).cluster.list(NODES, {})
  assert.equal(runs().length, 1)
})

for (const name of ['gcp', 'azure', 'exec', 'oidc']) {
  test(`cli/kubeconfig: runs no command of the auth-provider ${name}`, async () => {
    const { runs } = withCommand(credential({ token: 'exec' }))
    const command = join(folder, 'bin/login')
    const ofName = ['gcp', 'azure'].includes(name) ? { 'cmd-path': command } : { exec: { command } }
    const { cluster } = connectAs({ 'auth-provider': { name, config: ofName } })
    await assert.rejects(cluster.list(NODES, {}), /auth-provider \w+ .* is not supported/)
    assert.deepEqual(runs(), [])
  })
}

test('cli/kubeconfig: sends the token of the auth-provider oidc', async () => {
  const token = `e30.${Buffer.from('{"exp":99999999999}').toString('base64url')}.signature`
  const user = { 'auth-provider': { name: 'oidc', config: { 'id-token': token } } }
  await connectAs(user).cluster.list(NODES, {})
  assert.equal(received[0]?.headers.authorization, `Bearer ${token}`)
})

test('cli/kubeconfig: names a client certificate in DER', () => {
  writeFileSync(join(folder, 'user.der'), Uint8Array.of(0x30, 0x82, 0x01, 0x0a))
  const clusters = [{ name: 'c', cluster: { server: 'https://127.0.0.1:1' } }]
  assert.throws(() => connectAs({ 'client-certificate': 'user.der' }, { clusters }), {
    message: /^client-certificate \S+\/user\.der: expected PEM, .* openssl x509 -inform der /,
  })
})

test('cli/kubeconfig: completes the values of --context and --namespace', async () => {
  connectAs({ token: 't' })
  const words = ['status', '--kubeconfig', join(folder, 'config')]
  assert.equal(await complete([...words, '--context', ''], COMMANDS), 'leftover\nx\n:4\n')
  await complete([...words, '-n', ''], COMMANDS)
  assert.match(received[0]?.url ?? '', /^\/api\/v1\/namespaces\b/)
})
