/** Which addresses have no connection forwarding for UDP, by the annotations of their Services. */
import { UDP_FORWARDING, readAnnotation } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { Counts } from '../../counts.ts'
import { formatIp } from '../../net/ip.ts'

type UdpService = Pick<Service, 'annotations' | 'ips' | 'ports'>

interface Setting {
  readonly ips: readonly string[]
  readonly isOn: boolean
}

export class UdpForwarding {
  /** The Services with a UDP port, by key. */
  readonly #services = new Map<string, Setting>()
  /** Their number by address. */
  readonly #on = new Counts()
  readonly #off = new Counts()
  readonly #switchedOff = new Set<string>()

  /** Always the same object. On a shared address, all Services with a UDP port must agree: one must not end the flows of another. */
  get switchedOff(): ReadonlySet<string> {
    return this.#switchedOff
  }

  /** Takes the keys of changed Services. Returns whether `switchedOff` has changed. */
  update(keys: Iterable<string>, find: (key: string) => UdpService | undefined): boolean {
    const touched = new Set<string>()
    const count = (setting: Setting | undefined, change: 1 | -1) => {
      for (const ip of setting?.ips ?? []) {
        const counts = setting?.isOn ? this.#on : this.#off
        counts.add(ip, change)
        touched.add(ip)
      }
    }
    for (const key of keys) {
      const service = find(key)
      count(this.#services.get(key), -1)
      if (service?.ports.some(({ protocol }) => protocol === 'UDP')) {
        const isOn = readAnnotation(service.annotations, UDP_FORWARDING) !== false
        this.#services.set(key, { ips: service.ips.map(formatIp), isOn })
      } else this.#services.delete(key)
      count(this.#services.get(key), 1)
    }
    const isOff = (ip: string) => this.#off.get(ip) > 0 && this.#on.get(ip) === 0
    const changed = [...touched].filter((ip) => isOff(ip) !== this.#switchedOff.has(ip))
    for (const ip of changed) if (!this.#switchedOff.delete(ip)) this.#switchedOff.add(ip)
    return changed.length > 0
  }
}
