/** Entry point of the BGP thread. */
import { workerData } from 'node:worker_threads'
import { systemClock } from '../../adapters/process/clock.ts'
import { connectToMain } from '../../adapters/process/main-port.ts'
import { requestShortTimeSlices } from '../../adapters/process/thread-scheduling.ts'
import type { BgpToMain, MainToBgp } from '../messages/bgp-messages.ts'
import type { BgpThreadOptions } from '../messages/bgp-thread.ts'
import { BgpLoop } from './bgp-loop.ts'

const { port, toMain, log } = connectToMain<BgpToMain>()
requestShortTimeSlices()
const { node, hasJustBooted } = workerData as BgpThreadOptions
const loop = new BgpLoop(node, {
  clock: systemClock,
  log,
  random: Math.random,
  hasJustBooted,
  unixMs: Date.now,
  toMain,
})
port.on('message', (message: MainToBgp) => loop.onMain(message))
