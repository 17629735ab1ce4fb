/** Loaded by test/run.ts: property tests try the same cases in each run. `make soak` tries random ones. */
import * as fc from 'fast-check'

fc.configureGlobal({ seed: 1 })
