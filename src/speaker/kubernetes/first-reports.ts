/**
 * Lets the event and the ServiceL2Status of a first announcement wait in a ReportBacklog. A move, a conflict or another event
 * of the Service that comes through here ends the wait.
 */
import { ReportBacklog } from '../../adapters/kubernetes/report-backlog.ts'
import type { Clock } from '../../ports/clock.ts'
import { NEW_STATUS_MS } from '../report-rate.ts'
import type { AnnouncedService } from './l2-status-writer.ts'
import type { ServiceReporterOptions } from './service-reporter.ts'

type Reports = Pick<ServiceReporterOptions, 'record' | 'publish'>

/** `isFirst`: no node has announced the addresses of the Service before. Relies on the event coming before the status. */
export function postponeFirstReports(
  clock: Clock,
  isFirst: (service: string) => boolean,
  { record, publish }: Reports,
): Reports {
  const backlog = new ReportBacklog(clock, NEW_STATUS_MS)
  /** The latest status of each waiting Service. */
  const statuses = new Map<string, AnnouncedService | undefined>()
  return {
    record(...event) {
      const [service, , reason] = event
      backlog.flush(service)
      if (reason !== 'nodeAssigned' || !isFirst(service)) return record(...event)
      backlog.add(service, () => {
        record(...event)
        const status = statuses.get(service)
        if (statuses.delete(service)) publish(service, status)
      })
    },
    publish(service, status) {
      if (!backlog.has(service)) return publish(service, status)
      statuses.set(service, status)
      if (!status || status.conflict || !isFirst(service)) backlog.flush(service)
    },
  }
}
