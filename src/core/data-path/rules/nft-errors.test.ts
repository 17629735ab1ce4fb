import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeNftError } from './nft-errors.ts'

const REFUSAL = `/dev/stdin:31:5-44: Error: Could not process rule: Invalid argument
    ether saddr @nodes accept
    ^^^^^^^^^^^^^^^^^^^^^^^^^
`

for (const [what, output, expected] of [
  [
    'the first of many refused rules',
    REFUSAL.repeat(200),
    'Linux 6.1.0 refuses the nftables rule "ether saddr @nodes accept" (Invalid argument)',
  ],
  [
    'a script that nft does not understand',
    '/dev/stdin:1:1-3: Error: syntax error, unexpected string\nfoo\n^^^',
    'nft fails on Linux 6.1.0 at "foo": syntax error, unexpected string',
  ],
  [
    'any other output',
    'netlink: cache initialization failed: Operation not permitted',
    'nft fails on Linux 6.1.0: netlink: cache initialization failed: Operation not permitted',
  ],
] as const) {
  test(`data-path/nft-errors: describes ${what}`, () => {
    assert.equal(describeNftError(output, '6.1.0'), expected)
  })
}

test('data-path/nft-errors: shortens a line with thousands of elements', () => {
  const output = REFUSAL.replace('accept', '10.0.0.1, '.repeat(5000))
  assert.ok(describeNftError(output, '6.1.0').length < 250)
})

test('data-path/nft-errors: asks for a newer kernel only on an old one, and otherwise for the modules', () => {
  const output = REFUSAL.replace('Invalid argument', 'No such file or directory')
  assert.match(describeNftError(output, '5.4.0-216-generic'), /\)\. Use Linux 5\.10 or newer$/)
  assert.match(describeNftError(output, '5.14.0-284.el9'), /\)\. Let .* modules .* SELinux/)
})
