/** Forwarding tests that send no packets. */
import type { ForwardingTests } from '../../src/speaker/packet-thread/kernel.ts'

export const fakeForwardingTests = (isAnswered: boolean): ForwardingTests => ({
  connect: () => ({
    isAnswered: () => isAnswered,
    isRefused: () => false,
    isQueued: () => false,
    close: () => undefined,
  }),
  findNeighbor: () => undefined,
})
