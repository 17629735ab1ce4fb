/**
 * Grants (grants.ts) as the status of a Service stores them, where its users cannot write. The status has no field for them, so
 * they are the message of the condition `bellwether.io/Granted`:
 *
 *     [{"addresses":["10.0.0.1"],"sharing":"<digest>","ports":"TCP/80,UDP/5000-5999"}]
 *
 * Other controllers, such as MetalLB's, keep the condition, but do not update it. So a stored grant counts only as far as the Service still uses it,
 * and is never a reason to leave an address: it only decides who stays if two Services do conflict.
 */
import { hash } from 'node:crypto'
import * as z from 'zod'
import type { Service } from '../../config/model.ts'
import { memoize } from '../../memoize.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { parseJson } from '../../parse-json.ts'
import { gatewayPortsAt } from '../ledger/gateway-ports.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'
import { commonPorts, fullSharingOf, withoutPorts } from '../ledger/sharing.ts'
import type { Grant } from '../ledger/sharing.ts'

/** With 32 addresses, the message still fits the 32 KiB of a condition. */
const MAX_PORTS_LENGTH = 512

const storedGrants = z.array(
  z.object({
    addresses: z.array(z.string()),
    /** Digest of sharing key and backend; absent if they are not granted. The key is a secret, and can be long. */
    sharing: z.string().optional(),
    /** Ranges, or their digest if they are too long. A digest grants nothing after a change of the ports. */
    ports: z.string().max(MAX_PORTS_LENGTH),
    /** Digest of the ports of the gateways at the address, if there are any. */
    gateways: z.string().optional(),
    /** The state of the addresses is `tolerated` (holds.ts): their grace is over. */
    tolerated: z.literal(true).optional(),
  }),
)

type StoredGrant = z.infer<typeof storedGrants>[number]

/** Returns the message of the condition; undefined if a new leader needs none for the Service. */
export function formatGrants(ledger: ReadonlyLedger, service: Service): string | undefined {
  const { holds, sharing } = ledger.allocation(service.key) ?? {}
  if (!holds) return undefined
  const isNeeded =
    sharing?.key !== '' ||
    // Keep a condition that exists: when the other Services leave the address, no decision about this one would remove it.
    service.storedGrants !== undefined ||
    holds.some(({ state }) => state.name === 'tolerated') ||
    holds.some(({ ip }) => ledger.hasExisting(ip, 2) || digestGateways(ledger, ip))
  if (!isNeeded) return undefined
  const entries = new Map<string, StoredGrant>()
  for (const { ip, grant, state } of holds) {
    const fields = {
      sharing: grant.hasKey ? digestSharing(service) : undefined,
      ports: formatPorts(grant.ports),
      gateways: digestGateways(ledger, ip),
      ...(state.name === 'tolerated' && { tolerated: true as const }),
    }
    const id = JSON.stringify(fields)
    entries.set(id, { addresses: [...(entries.get(id)?.addresses ?? []), formatIp(ip)], ...fields })
  }
  return JSON.stringify([...entries.values()])
}

/**
 * Returns the stored grant with the ports that the Service still uses; undefined if none is stored for the address. It can be
 * for a former key (`hasCurrentGrants`).
 */
export function readGrant(ledger: ReadonlyLedger, service: Service, ip: Ip): Grant | undefined {
  const entry = findEntry(service, ip)
  if (!entry) return undefined
  const { stored, assumed } = readPorts(ledger, service, ip, entry)
  return { hasKey: entry.sharing !== undefined, ports: [...stored, ...assumed] }
}

/** Returns whether each address has a stored grant for the present key and backend of the Service, with no assumed port. */
export const hasCurrentGrants = (ledger: ReadonlyLedger, service: Service): boolean =>
  service.ips.every((ip) => {
    const entry = findEntry(service, ip)
    return (
      entry &&
      (entry.sharing === undefined || entry.sharing === digestSharing(service)) &&
      readPorts(ledger, service, ip, entry).assumed.length === 0
    )
  })

/** `assumed`: if the gateways have changed since the grant, the status does not show who had a common port first. The Service keeps it. */
function readPorts(ledger: ReadonlyLedger, service: Service, ip: Ip, entry: StoredGrant) {
  const { ports } = fullSharingOf(service)
  const stored = entry.ports === formatPorts(ports) ? ports : pickPorts(ports, entry.ports)
  const isSame = entry.gateways === digestGateways(ledger, ip)
  const ofGateways = isSame ? [] : commonPorts(ports, gatewayPortsAt(ledger, ip))
  return { stored, assumed: withoutPorts(ofGateways, stored) }
}

export const wasTolerated = (service: Service, ip: Ip): boolean =>
  findEntry(service, ip)?.tolerated === true

function findEntry(service: Service, ip: Ip) {
  if (service.storedGrants === undefined) return undefined
  const { data = [] } = storedGrants.safeParse(parseJson(service.storedGrants.message))
  return data.find(({ addresses }) => addresses.includes(formatIp(ip)))
}

const digest = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 32)

const digestSharing = memoize((service: Service): string => {
  const { key, backend } = fullSharingOf(service)
  return digest([service.key, key, backend])
})

function digestGateways(ledger: ReadonlyLedger, ip: Ip): string | undefined {
  const ports = gatewayPortsAt(ledger, ip)
  return ports.length > 0 ? digest(ports) : undefined
}

/** Parses `TCP/80` or `TCP/80-89`. Other text gives a range that contains no port. */
function parsePortRange(text: string) {
  const [protocol = '', first, last = first] = text.split(/[/-]/)
  return { protocol, first: Number(first), last: Number(last) }
}

const formatPorts = memoize((ports: readonly string[]): string => {
  const texts: string[] = []
  for (const [protocol, list] of Map.groupBy(ports.map(parsePortRange), (it) => it.protocol)) {
    const numbers = new Set(list.map(({ first }) => first).sort((a, b) => a - b))
    for (const first of numbers) {
      if (numbers.has(first - 1)) continue
      let last = first
      while (numbers.has(last + 1)) last++
      texts.push(last > first ? `${protocol}/${first}-${last}` : `${protocol}/${first}`)
    }
  }
  const text = texts.join()
  return text.length > MAX_PORTS_LENGTH ? digest(text) : text
})

/** Returns the ports that are in the stored ranges. */
function pickPorts(ports: readonly string[], stored: string): readonly string[] {
  const ranges = stored.split(',').map(parsePortRange)
  return ports.filter((text) => {
    const { protocol, first: port } = parsePortRange(text)
    return ranges.some((it) => it.protocol === protocol && it.first <= port && port <= it.last)
  })
}
