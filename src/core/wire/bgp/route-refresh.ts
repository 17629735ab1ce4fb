/** ROUTE-REFRESH messages (RFC 2918): 2 bytes AFI, 1 byte reserved, 1 byte SAFI. */
import type { Family } from '../../net/ip.ts'
import { readBigEndian } from '../bytes.ts'
import { familyOf } from './prefix.ts'

/** Returns undefined for families that this side never uses. `body`: at least 4 bytes (message.ts). */
export const decodeRouteRefresh = (body: Uint8Array): Family | undefined =>
  familyOf(readBigEndian(body, 0, 2), body[3])
