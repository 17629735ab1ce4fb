/** Which addresses have no connection forwarding for UDP, by the annotations of their Services. */
import { UDP_FORWARDING, readAnnotation } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'

type UdpService = Pick<Service, 'annotations' | 'ips' | 'ports'>

export class UdpForwarding {
  /** The Services with a UDP port, by key. */
  readonly #services = new Map<
    string,
    { readonly ips: readonly string[]; readonly isOn: boolean }
  >()

  /** Takes the keys of changed Services. Returns whether the result of `findSwitchedOff` may have changed. */
  update(keys: Iterable<string>, find: (key: string) => UdpService | undefined): boolean {
    let isChanged = false
    for (const key of keys) {
      const service = find(key)
      const before = JSON.stringify(this.#services.get(key))
      if (service?.ports.some(({ protocol }) => protocol === 'UDP')) {
        const isOn = readAnnotation(service.annotations, UDP_FORWARDING) !== false
        this.#services.set(key, { ips: service.ips.map(formatIp), isOn })
      } else this.#services.delete(key)
      isChanged ||= JSON.stringify(this.#services.get(key)) !== before
    }
    return isChanged
  }

  /** On a shared address, all Services with a UDP port must agree: one must not end the flows of another. */
  findSwitchedOff(): ReadonlySet<string> {
    const [on, off] = [new Set<string>(), new Set<string>()]
    for (const { ips, isOn } of this.#services.values())
      for (const ip of ips) (isOn ? on : off).add(ip)
    return off.difference(on)
  }
}
