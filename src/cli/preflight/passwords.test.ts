/** The output of `preflight -f` reaches the logs of CI systems. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { check } from '../../../test/fakes/preflight-files.ts'

const HEAD = 'apiVersion: metallb.io/v1beta2\nkind: BGPPeer\nmetadata: { name: a }\n'
const FIELDS = ['myASN: 1', 'peerASN: 2', 'peerAddress: 192.0.2.1']
const inBlock = (field: string) => `${HEAD}spec:\n  ${[...FIELDS, field].join('\n  ')}\n`
const inBraces = (field: string) => `${HEAD}spec: { ${[...FIELDS, field].join(', ')} }\n`

/** Passwords that YAML does not read as they are written. 0123456 is 42798. */
// prettier-ignore
const PASSWORDS = [
  '0123456', '*S3cret', '|S3cret', '>S3cret', '"S3cret\\uS3cr"', '[S3cret', '!!S3cret!a b',
  '{S3cret: 1, S3cret: 2}', '@{{S3cret}}',
]

for (const [how, write] of [
  ['in a block', (it) => inBlock(`password: ${it}`)],
  ['in its own line', (it) => inBlock(`password:\n    ${it}`)],
  ['in braces', (it) => inBraces(`password: ${it}`)],
  ['without a space', (it) => inBraces(`password:${it}`)],
] satisfies [string, (password: string) => string][]) {
  test(`preflight -f: prints no password ${how}`, async () => {
    for (const password of PASSWORDS) {
      const { text } = await check({ 'peer.yaml': write(password) })
      assert.match(text, /peer\.yaml:\d/, password)
      assert.doesNotMatch(text, /S3cr|123456|42798/)
    }
  })
}
