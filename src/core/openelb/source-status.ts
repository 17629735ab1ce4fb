/** Status of Eips, BgpConfs and BgpPeers: what OpenELB shows, and two conditions. */
import { MAX_CONDITION_MESSAGE } from '../config/crd/schema.ts'
import type { Condition } from '../config/crd/schema.ts'
import type { Allocation } from '../ipam/ledger/ledger.ts'
import { parseAddressOrRange } from '../net/ip-range.ts'
import { compareIp, formatIp } from '../net/ip.ts'
import type { EventReason } from '../reasons/event-remedies.ts'
import type { EipStatus } from './crd/eip.ts'
import type { Translation } from './translation.ts'

/**
 * Ready: the object is in use. Complete: all its fields have an effect. `refusal`: why the API server refused a
 * translated object. `previous`: the stored conditions; one keeps its time while its status is the same. `now`:
 * RFC 3339.
 */
export function buildConditions(
  { notes }: Pick<Translation, 'notes'>,
  refusal: string | undefined,
  previous: readonly Condition[],
  now: string,
): Condition[] {
  const describe = (effects: readonly string[]) =>
    notes
      .filter(({ effect }) => effects.includes(effect))
      .map(({ path, message }) => (path === '' ? message : `${path}: ${message}`))
  const problems = [...describe(['invalid']), ...(refusal === undefined ? [] : [refusal])]
  const ignored = describe(['ignored', 'different'])
  const build = (type: string, reason: EventReason, texts: readonly string[]): Condition => {
    const status = texts.length === 0 ? 'True' : 'False'
    const before = previous.find((it) => it.type === type)
    return {
      type,
      status,
      reason: texts.length === 0 ? type : reason,
      message: texts.join('\n').slice(0, MAX_CONDITION_MESSAGE),
      lastTransitionTime: before?.status === status ? before.lastTransitionTime : now,
    }
  }
  return [build('Ready', 'Invalid', problems), build('Complete', 'FieldsIgnored', ignored)]
}

/** Returns the fields of OpenELB. `address`: spec.address. `allocations`: those from the pool of the Eip. */
export function buildEipUsage(
  address: string,
  allocations: readonly Pick<Allocation, 'service' | 'ips'>[],
): Omit<EipStatus, 'conditions' | 'ready'> {
  const range = parseAddressOrRange(address)
  if (!range.ok) return {}
  const { family, first, last } = range.value
  const size = last - first + 1n
  const uses = allocations.flatMap(({ service, ips }) => ips.map((ip) => ({ ip, service })))
  const sorted = uses.sort((a, b) => compareIp(a.ip, b.ip))
  const used = [...Map.groupBy(sorted, ({ ip }) => formatIp(ip))]
  return {
    firstIP: formatIp({ family, value: first }),
    lastIP: formatIp({ family, value: last }),
    // OpenELB leaves zero values out. With 0, the column of `kubectl get eip` is not empty.
    usage: used.length,
    poolSize: Number(size > MAX_SAFE ? MAX_SAFE : size),
    ...(used.length > 0 && {
      used: Object.fromEntries(
        used.map(([text, its]) => [
          text,
          its
            .map((it) => it.service)
            .sort()
            .join(';'),
        ]),
      ),
    }),
    ...(BigInt(used.length) === size && { occupied: true }),
    ...(family === 4 && { v4: true }),
  }
}

const MAX_SAFE = BigInt(Number.MAX_SAFE_INTEGER)
