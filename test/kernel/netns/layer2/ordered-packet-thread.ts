/**
 * The packet thread of packet-process.ts. It sends its messages for the gossip thread to the main thread, too:
 * tests check their order, and a reader of two ports gets them in any order.
 */
import { parentPort, workerData } from 'node:worker_threads'
import type { PacketThreadData } from '../../../../src/speaker/messages/start-threads.ts'

const { gossipPort } = workerData as PacketThreadData
gossipPort.postMessage = (message: unknown) => parentPort?.postMessage(message)
await import('../../../../src/speaker/packet-thread/main.ts')
