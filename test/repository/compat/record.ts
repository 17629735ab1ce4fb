/** Records the names of a new release (test/support/releases.ts), which later versions must keep. */
import { RELEASE } from '../../support/releases.ts'
import { withoutUnreadKeys } from './json-paths.ts'
import { record } from './records.ts'
import { readSurfaces } from './surfaces.ts'

const surfaces = readSurfaces(RELEASE)
record({ ...surfaces, 'json-keys': withoutUnreadKeys(surfaces['json-keys'] ?? []) })
