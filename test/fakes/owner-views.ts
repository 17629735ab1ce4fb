/** The lookups of ReportedOwners as plain searches in a list, which a test can change. */
import type { OwnerView } from '../../src/speaker/messages/messages.ts'

export const searchOwners = (list: () => readonly OwnerView[]) => ({
  onAddress: (ip: string) => list().filter((it) => it.ip === ip),
  ofService: (service: string) => list().filter((it) => it.service === service),
  addressesOf: (node: string) => [
    ...new Set(list().flatMap((it) => (it.owner === node ? it.ip : []))),
  ],
})
