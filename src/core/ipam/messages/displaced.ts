/** The remedy for a displaced Service (history/former-addresses.ts), in its Warning and in the reports. */
import { PREVIOUS_ADDRESSES } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { Fix } from '../../reasons/advice.ts'

/** `ips`: the addresses that it has. stored/stored-addresses.ts reads the result of the command. */
export function fixDisplaced({ key, namespace, name }: Service, ips: readonly Ip[]): Fix {
  const object = `Service/${key}`
  const undo = 'correct the cause if it is a mistake, and the Service returns'
  if (ips.length === 0) return { object, remedy: undo }
  const accept = `kubectl -n ${namespace} annotate --overwrite service ${name} ${PREVIOUS_ADDRESSES}=${ips.map(formatIp).join()}`
  return { object, remedy: `${undo}; or accept the change: ${accept}` }
}
