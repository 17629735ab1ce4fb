/** The `fast` profile declares no live member dead (docs/layer2.md#failure-detection). */
import { FAST } from '../../../src/core/failure-detector/detector-profiles.ts'
import { soak } from '../gossip/soak.ts'

soak('fast', FAST, { members: 3, minutes: 24 * 60, shortMinutes: 3 })
soak('fast', FAST, { members: 5, minutes: 24 * 60 })
soak('fast', FAST, { members: 20, minutes: 6 * 60, shortMinutes: 1 })
soak('fast', FAST, { members: 100, minutes: 60 })
