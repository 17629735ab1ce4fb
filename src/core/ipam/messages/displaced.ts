/** The remedy for a displaced Service (history/former-addresses.ts), in its Warning and in the reports. */
import { LOAD_BALANCER_IPS } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { Fix } from '../../reasons/advice.ts'
import { familiesOf } from '../address-request.ts'

/** `current`: the addresses that it has. A request for them accepts them. */
export function fixDisplaced(service: Service, current: readonly Ip[]): Fix {
  const { key, namespace, name } = service
  const object = `Service/${key}`
  const undo = 'correct the cause if it is a mistake, and the Service returns'
  const ips = familiesOf(service).flatMap((it) => current.find(({ family }) => family === it) ?? [])
  if (ips.length === 0) return { object, remedy: undo }
  const accept = `kubectl -n ${namespace} annotate --overwrite service ${name} ${LOAD_BALANCER_IPS}=${ips.map(formatIp).join()}`
  return { object, remedy: `${undo}; or accept the change: ${accept}` }
}
