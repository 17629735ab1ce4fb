import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createSecureContext } from 'node:tls'
import { tlsSettings } from './tls-settings.ts'

function parse(version = '', suites = '', curves = '') {
  const flags = {
    'tls-min-version': version,
    'tls-cipher-suites': suites,
    'tls-curve-preferences': curves,
  }
  const problems: string[] = []
  return { settings: tlsSettings(flags, problems), problems }
}

test('adapters/tls-settings: the default is TLS 1.3', () => {
  assert.deepEqual(parse(), { problems: [], settings: { ca: [], minVersion: 'TLSv1.3' } })
})

test("adapters/tls-settings: converts Go's names to names that OpenSSL accepts", () => {
  const suites =
    'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256'
  const parsed = parse('VersionTLS12', suites, '29, 23')
  assert.deepEqual(parsed, {
    problems: [],
    settings: {
      ca: [],
      minVersion: 'TLSv1.2',
      ciphers: 'ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-CHACHA20-POLY1305',
      ecdhCurve: 'X25519:P-256',
    },
  })
  assert.ok(createSecureContext(parsed.settings))
})

test('adapters/tls-settings: reports all problems at once', () => {
  const parsed = parse('TLS9', 'TLS_RSA_WITH_RC4_128_SHA', '1')
  assert.match(
    parsed.problems.join('\n'),
    /min-version.*VersionTLS12.*"TLS9"[^]*"TLS_RSA_WITH[^]*"1"/,
  )
})

test('http/tls-settings: cipher suites have no effect on TLS 1.3, as in MetalLB 0.16.2', () => {
  assert.deepEqual(parse('', 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'), parse('', ''))
})
