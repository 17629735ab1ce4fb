/** What the main thread of a speaker needs from its node. A simulation passes another one. */
import { uptime } from 'node:os'
import { connectionFilter } from './http/connection-filter.ts'
import { fetchProxyMode } from './http/fetch-proxy-mode.ts'
import { readFileIfExists } from './program-flags.ts'
import { listInterfaceAddresses } from './sockets/interface-addresses.ts'
import { sendAcks } from './sockets/send-acks.ts'
import { openSynSocket } from './sockets/syn-socket.ts'
import { probeTcpPort } from './sockets/tcp-port-probe.ts'

export const systemHost = {
  connectionFilter,
  fetchProxyMode,
  listInterfaceAddresses,
  openSynSocket,
  probeTcpPort,
  sendAcks,
  uptimeS: uptime,
  /** Returns '' if the file is missing. */
  readFile: (file: string): string => readFileIfExists(file)?.toString() ?? '',
}

export type Host = Readonly<typeof systemHost>
