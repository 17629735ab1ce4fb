import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compareKeys, deriveKeys, fingerprint, hashedKey, legacyKey, loadKeys } from './keyring.ts'

const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text))
const files = (of: Readonly<Record<string, string>>) =>
  new Map(Object.entries(of).map(([name, text]) => [name, bytes(text)]))
const [OLD, NEW, OLDER] = [bytes('old'), bytes('new'), bytes('older')]
const LONG = 'x'.repeat(32)

test('memberlist/keyring: a secret has the keys of MetalLB before and since 0.16.2', () => {
  const hex = (key: Uint8Array) => Buffer.from(key).toString('hex')
  assert.equal(
    hex(legacyKey(bytes('abc'))),
    '616263e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b78',
  )
  assert.equal(
    hex(hashedKey(bytes('abc'))),
    'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad',
  )
})

for (const [what, of, secrets] of [
  ['one file is one secret', { secretkey: 'old' }, [OLD]],
  [
    'the other files are keys that only decrypt',
    { 'secretkey-next': 'new', secretkey: 'old' },
    [OLD, NEW],
  ],
  [
    'other keys are sorted by file name',
    { secretkey: 'new', 'secretkey-2': 'older', 'secretkey-1': 'old' },
    [NEW, OLD, OLDER],
  ],
  ['duplicate keys are removed', { secretkey: 'old', 'secretkey-next': 'old' }, [OLD]],
  ['empty files are ignored', { secretkey: 'old', 'secretkey-next': '' }, [OLD]],
  [
    'files of other names are ignored',
    { secretkey: 'old', secretkeys: 'new', README: 'new' },
    [OLD],
  ],
  ['without a primary key there is no encryption', { 'secretkey-next': 'new' }, []],
  [
    'with an empty primary key there is no encryption',
    { secretkey: '', 'secretkey-next': 'new' },
    [],
  ],
] as const) {
  test(`memberlist/keyring: ${what}`, () =>
    assert.deepEqual(loadKeys(files(of)), deriveKeys(secrets)))
}

for (const [what, current, of, expected] of [
  ['same keys', [OLD, NEW], { secretkey: 'old', 'secretkey-next': 'new' }, {}],
  [
    'a key added',
    [OLD],
    { secretkey: 'old', 'secretkey-next': 'new' },
    { changed: deriveKeys([OLD, NEW]) },
  ],
  [
    'another primary key',
    [OLD, NEW],
    { secretkey: 'new', 'secretkey-old': 'old' },
    { changed: deriveKeys([NEW, OLD]) },
  ],
  ['a key removed', [NEW, OLD], { secretkey: 'new' }, { changed: deriveKeys([NEW]) }],
  [
    'secrets that differ only after the bytes of the legacy key',
    [bytes(`${LONG}1`)],
    { secretkey: `${LONG}2` },
    { changed: deriveKeys([bytes(`${LONG}2`)]) },
  ],
  ['still no encryption', [], {}, {}],
] as const) {
  test(`memberlist/keyring: change: ${what}`, () => {
    assert.deepEqual(compareKeys(deriveKeys(current), files(of)), expected)
  })
}
for (const [what, current, of, because] of [
  ['an empty secret does not disable encryption', [OLD], { secretkey: '' }, /stays encrypted/],
  [
    'a missing secret does not disable encryption',
    [OLD],
    { 'secretkey-next': 'new' },
    /stays encrypted/,
  ],
  ['a new secret does not enable encryption', [], { secretkey: 'new' }, /stays unencrypted/],
] as const) {
  test(`memberlist/keyring: change: ${what}`, () => {
    const change = compareKeys(deriveKeys(current), files(of))
    assert.equal(change.changed, undefined)
    assert.match(change.problem ?? '', because)
  })
}

test('memberlist/keyring: a fingerprint has the first 8 hex digits of the SHA-256 of the key', () => {
  assert.equal(fingerprint(bytes('0123456789abcdef')), '9f9f5111')
})
