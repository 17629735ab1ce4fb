/** Entry point of the gossip thread. */
import { parentPort, workerData } from 'node:worker_threads'
import { aesGcm, randomNonce } from '../../adapters/sockets/aes-gcm.ts'
import { systemClock } from '../../adapters/process/clock.ts'
import { OwnershipLease } from '../../adapters/process/ownership-lease.ts'
import { createPortLog } from '../../adapters/process/port-log.ts'
import { requestShortTimeSlices } from '../../adapters/process/thread-scheduling.ts'
import type { GossipToMain, MainToGossip, PacketToGossip } from '../messages/messages.ts'
import type { GossipThreadData } from '../messages/start-threads.ts'
import { wakeThread } from '../messages/wake.ts'
import { GossipLoop } from './gossip-loop.ts'

if (!parentPort) throw new Error('the gossip thread must be started by the speaker')
const port = parentPort
const data = workerData as GossipThreadData
const { keys, securityOptions, packetPort, wakeFd, ...options } = data
const lease = new OwnershipLease(data.lease)

const toMain = (message: GossipToMain) => port.postMessage(message)

requestShortTimeSlices()
const security = { keys, cipher: aesGcm, nonce: randomNonce }
const loop = await GossipLoop.start(
  { ...options, security: { ...security, ...securityOptions } },
  {
    clock: systemClock,
    log: createPortLog(toMain),
    random: Math.random,
    unixMs: Date.now,
    renewLease: (ms) => lease.renew(ms),
    toMain,
    toPacket(message) {
      packetPort.postMessage(message)
      lease.signalMessage()
      wakeThread(wakeFd)
    },
  },
)

port.on('message', (message: MainToGossip) => loop.onMain(message))
packetPort.on('message', (message: PacketToGossip) => loop.onPacket(message))
