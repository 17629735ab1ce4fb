import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KubeProxy, hasProxyRules } from './kube-proxy.ts'
import type { ProxyResponse } from './kube-proxy.ts'

const nftables = { mode: 'nftables' }

const tests: readonly [string, readonly ProxyResponse[], string | undefined][] = [
  ['its mode', [nftables], 'nftables'],
  ['replaced if it has never answered', ['refused', 'refused'], 'replaced'],
  ['not known at first: it may start later than the speaker', ['refused'], undefined],
  ['not responding if it has ended', [nftables, 'refused', 'refused'], 'notResponding'],
  ['not responding if it ended before the speaker started', ['ended', 'ended'], 'notResponding'],
  ['not responding if it hangs', ['silent', 'silent'], 'notResponding'],
  ['not responding if it was ended because it hung', ['silent', 'refused'], 'notResponding'],
  ['unchanged while it restarts', [nftables, 'refused', nftables, 'refused'], 'nftables'],
  ['running if its metrics have moved', [nftables, 'healthOnly', 'healthOnly'], 'unknown'],
  ['replaced if only a health port has ever answered', ['healthOnly', 'healthOnly'], 'replaced'],
  ['its mode again', [nftables, 'refused', 'refused', { mode: 'iptables' }], 'iptables'],
]

for (const [what, responses, expected] of tests) {
  test(`diagnosis/kube-proxy: ${what}`, () => {
    const proxy = new KubeProxy()
    for (const response of responses) {
      const before = proxy.state
      assert.equal(proxy.update(response), proxy.state !== before)
    }
    assert.equal(proxy.state, expected)
  })
}

for (const [what, responses, expected] of [
  ['hangs if it does not answer twice', [nftables, 'silent', 'silent'], true],
  ['still hangs while it is restarted', ['silent', 'silent', 'refused'], true],
  ['does not hang if the kernel drops the connections', [nftables, 'unknown', 'unknown'], false],
  ['does not hang when it answers again', ['silent', 'silent', nftables], false],
  ['does not hang while it restarts slowly', [nftables, 'refused', 'ended', 'refused'], false],
] as const) {
  test(`diagnosis/kube-proxy: ${what}`, () => {
    const proxy = new KubeProxy()
    for (const response of responses) proxy.update(response)
    assert.equal(proxy.isHanging, expected)
  })
}

test('diagnosis/kube-proxy: reports that it hangs also if it was away before', () => {
  const proxy = new KubeProxy()
  const changes = (['ended', 'ended', 'silent', 'silent'] as const).map((r) => proxy.update(r))
  assert.deepEqual(changes, [false, true, false, true])
})

for (const [what, chains, expected] of [
  ['in mode nftables', 'table ip6 kube-proxy {\n\tchain services {\n\t}\n}', true],
  ['in mode iptables', 'table ip nat {\n\tchain KUBE-SERVICES {\n\t}\n}', true],
  ['not of the kubelet', 'table ip nat {\n\tchain KUBE-KUBELET-CANARY {\n\t}\n}', false],
] as const) {
  test(`diagnosis/kube-proxy: recognizes its rules, ${what}`, () => {
    assert.equal(hasProxyRules(chains), expected)
  })
}
