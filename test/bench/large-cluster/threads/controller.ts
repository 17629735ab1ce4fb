/** The main thread of a controller. */
// The controller loads these on request. That would take real time.
import '../../../../src/controller/openelb/openelb.ts'
import '../../../../src/controller/openelb/other-controller.ts'
import { startController } from '../../../fakes/running-controller.ts'
import { log } from '../log.ts'
import { cluster } from './api-client.ts'
import { thread } from './metered-thread.ts'

thread.on('startController', ({ identity, options }) => {
  const controller = startController(
    { cluster, clock: thread.clock, log },
    { identity, options: { secretName: '', deployment: '', ...options } },
  )
  thread.on('stop', () => void controller.stop().then(() => thread.send('done', undefined)))
})
await thread.run()
