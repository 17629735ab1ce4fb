/** Lists the Services that a change of `--lb-class` has left behind. Other reports leave out the Services of other classes. */
import { fixLeftBehind } from '../../core/config/load-balancer-class.ts'
import { formatList } from '../../core/format-list.ts'
import { isLeftBehind } from '../../core/ipam/stored/left-services.ts'
import { error } from '../findings.ts'
import type { Findings } from '../findings.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'

export function checkLeftServices({ services, flags, config, pods }: Snapshot): Findings {
  // Only the pods show the flag.
  if (pods.length === 0) return undefined
  const served = flags.loadBalancerClass
  const left = services.filter((it) => isLeftBehind(it, served, config.pools))
  return [...Map.groupBy(left, (it) => it.loadBalancerClass)].map(([requested, its]) =>
    error(
      `no longer served, so no node announces the address in the status: ${formatList(its.map(({ key }) => key))}`,
      fixLeftBehind('each Service', requested, served),
    ),
  )
}
