/** The MAC addresses that other speakers have published, or with which their kernels have replied. */
import { LruMap } from '../lru-map.ts'

const SPEAKER_MAC_TTL_MS = 600_000
const MAX_SPEAKER_MACS = 1024

interface SpeakerMac {
  readonly address: string
  readonly at: number
  /** The MAC has replied for another speaker, too, so it belongs to a device with proxy ARP. */
  readonly isProxy: boolean
}

export type MacSource = 'published' | 'reply'

export class SpeakerMacs {
  readonly #byMac = new LruMap<string, SpeakerMac>(MAX_SPEAKER_MACS)

  set(address: string, mac: string, now: number, source: MacSource): void {
    const known = source === 'reply' ? this.find(mac, now) : undefined
    const isProxy = known !== undefined && (known.isProxy || known.address !== address)
    this.#byMac.set(mac, { address, at: now, isProxy })
  }

  find(mac: string, now: number): SpeakerMac | undefined {
    const known = this.#byMac.get(mac)
    return known && now - known.at < SPEAKER_MAC_TTL_MS ? known : undefined
  }
}
