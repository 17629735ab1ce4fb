import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { checkRenewal, renewCertificates } from './certificates.ts'
import type { Certificates } from './certificates.ts'

const NAMES = ['metallb-webhook-service.metallb-system.svc']
const NOW = new Date('2026-06-01T00:00:00Z')
const later = (days: number) => new Date(NOW.getTime() + days * 86_400_000)
const log = new MemoryLog()
const valid = await renewCertificates(log, 'all', undefined, NAMES, NOW)
const other = await renewCertificates(log, 'all', undefined, NAMES, NOW)

test('certificates: new certificates are valid for their names only', () => {
  assert.equal(checkRenewal(valid, NAMES, NOW), 'none')
  assert.equal(checkRenewal(valid, ['else.where.svc'], NOW), 'server')
  const server = new X509Certificate(valid.server.cert)
  assert.deepEqual(server.keyUsage, ['1.3.6.1.5.5.7.3.1'])
  assert.equal(server.ca, false)
})

for (const [what, invalidate, renewal] of [
  [
    'a server certificate with another key',
    (it) => ({ ...it, server: { ...it.server, key: it.authority.key } }),
    'server',
  ],
  [
    'a server certificate of another authority',
    (it) => ({ ...it, server: other.server }),
    'server',
  ],
  ['an invalid server certificate', (it) => ({ ...it, server: { cert: 'x', key: 'y' } }), 'server'],
  ['a missing authority', (it) => ({ ...it, authority: { cert: '', key: '' } }), 'all'],
  ['a server certificate as authority', (it) => ({ ...it, authority: it.server }), 'all'],
] as const satisfies [string, (it: Certificates) => Certificates, string][]) {
  test(`certificates: renews ${what}`, () => {
    assert.equal(checkRenewal(invalidate(valid), NAMES, NOW), renewal)
  })
}

test('certificates: renews the server certificate before it expires, with the same authority', async () => {
  assert.equal(checkRenewal(valid, NAMES, later(270)), 'none')
  assert.equal(checkRenewal(valid, NAMES, later(280)), 'server')
  const renewed = await renewCertificates(log, 'server', valid, NAMES, later(280))
  assert.deepEqual(renewed.authority, valid.authority)
  assert.equal(checkRenewal(renewed, NAMES, later(280)), 'none')
})

test('certificates: the previous authority stays trusted until it expires', async () => {
  assert.equal(checkRenewal(valid, NAMES, later(3600)), 'all')
  const renewed = await renewCertificates(log, 'all', valid, NAMES, later(3600))
  assert.equal(checkRenewal(renewed, NAMES, later(3600)), 'none')
  assert.equal(renewed.authority.cert.match(/BEGIN CERTIFICATE/g)?.length, 2)
  const after = await renewCertificates(log, 'all', renewed, NAMES, later(8000))
  assert.equal(after.authority.cert.match(/BEGIN CERTIFICATE/g)?.length, 1)
})

test('certificates: keeps an RSA authority of MetalLB', async () => {
  const rsa = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '3650', '-subj', '/CN=ca']
  const pem = execFileSync('openssl', [...rsa, '-keyout', '-'], { encoding: 'utf8', stdio: 'pipe' })
  const part = (label: string) =>
    new RegExp(`-+BEGIN ${label}-+[^]*END ${label}-+`).exec(pem)?.[0] ?? ''
  const before = {
    authority: { cert: part('CERTIFICATE'), key: part('PRIVATE KEY') },
    server: { cert: '', key: '' },
  }
  const now = new Date()
  assert.equal(checkRenewal(before, NAMES, now), 'server')
  assert.equal(
    checkRenewal(await renewCertificates(log, 'server', before, NAMES, now), NAMES, now),
    'none',
  )
})
