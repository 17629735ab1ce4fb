/** Tests of kube-proxy's rules that send no packets. */
import type { ProxyRuleTests } from '../../src/speaker/packet-thread/kernel.ts'

export const fakeProxyRuleTests = (isAnswered: boolean): ProxyRuleTests => ({
  connect: () => ({
    isAnswered: () => isAnswered,
    isRefused: () => false,
    isQueued: () => false,
    close: () => undefined,
  }),
  findNeighbor: () => undefined,
})
