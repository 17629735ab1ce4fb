/** The main thread of a controller. */
// The controller loads these on request. That would take real time.
import '../../../../src/controller/openelb/openelb.ts'
import '../../../../src/controller/openelb/other-controller.ts'
import { startController } from '../../../fakes/running-controller.ts'
import { log } from '../log.ts'
import { cluster } from './api-client.ts'
import { thread } from './metered-thread.ts'

// Without a Lease: its renewals would count as work that is left.
const options = {
  secretName: '',
  deployment: '',
  leaderElect: false,
  deadNodes: 'protect',
  openelb: true,
} as const

await thread.run(() => void startController({ cluster, clock: thread.clock, log }, { options }))
