/** The `steady` profile declares no live member dead (docs/layer2.md#failure-detection). */
import { STEADY } from '../../../src/core/failure-detector/detector-profiles.ts'
import { soak } from '../gossip/soak.ts'

soak('steady', STEADY, { members: 3, minutes: 24 * 60, shortMinutes: 10 })
soak('steady', STEADY, { members: 5, minutes: 24 * 60 })
soak('steady', STEADY, { members: 20, minutes: 6 * 60, shortMinutes: 2 })
soak('steady', STEADY, { members: 100, minutes: 60 })
