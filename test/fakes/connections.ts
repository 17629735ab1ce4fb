/** TCP connections for tests of tickle ACKs. */
import { ipToBytes } from '../../src/core/net/ip.ts'
import type { Connection } from '../../src/core/wire/connection-list.ts'
import { ip } from './services.ts'

export const connectionTo = (address: string): Connection => ({
  client: ipToBytes(ip(address.includes(':') ? '2001:db8::9' : '192.0.2.9')),
  clientPort: 40000,
  address: ipToBytes(ip(address)),
  port: 80,
})
