/** What all features of the main thread have in common: the tables that they read, and where they report. */
import type { ConfigurationStateWriter } from '../../adapters/kubernetes/configuration-state.ts'
import type { Changes } from './changes.ts'
import type { Diagnosis } from '../diagnostics/diagnosis.ts'
import type { CandidateTable } from '../kubernetes/candidate-table.ts'
import type { ReportedOwners } from '../kubernetes/reported-owners.ts'
import type { RecordEvent } from '../kubernetes/service-reporter.ts'
import type { StatusWriterOptions } from '../kubernetes/service-status-writer.ts'

export interface MainContext {
  readonly changes: Changes
  /** Services, endpoints, nodes and pools. */
  readonly table: CandidateTable
  readonly owners: ReportedOwners
  readonly recordEvent: RecordEvent
  /** Takes problems of this speaker. */
  readonly diagnosis: Diagnosis
  readonly configurationState: ConfigurationStateWriter
  /** For the status objects that this node writes for a Service. */
  readonly statusOptions: StatusWriterOptions
}
