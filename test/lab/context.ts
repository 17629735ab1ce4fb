/** State that the modules of one lab share. */
import type { Binaries } from './binaries.ts'
import type { Daemons } from './daemons.ts'
import type { Pki } from './pki.ts'
import type { Host } from './topology.ts'

export interface LabContext {
  /** Prefix of the names of its network namespaces and cgroups. */
  readonly prefix: string
  /** Folder of all its files, except the cache. */
  readonly state: string
  readonly nodes: readonly Host[]
  readonly proxyMode: ProxyMode
  /** The last node also has an API server and a controller manager, which fail with it. */
  readonly secondControlPlane: boolean
  /** The API server writes the requests of Bellwether to an audit log. */
  readonly auditsRequests: boolean
  readonly binaries: Binaries
  readonly daemons: Daemons
  readonly pki: Pki
}

export type ProxyMode = 'nftables' | 'iptables' | 'ipvs'

/** Parses the option `--proxy-mode`. */
export function parseProxyMode(text: string): ProxyMode {
  if (text === 'nftables' || text === 'iptables' || text === 'ipvs') return text
  throw new Error(`--proxy-mode: expected nftables, iptables or ipvs, got ${text}`)
}
