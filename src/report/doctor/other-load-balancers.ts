/** Detects other load balancers and network plugins by their workloads and objects. */
import { OTHER_PROGRAMS } from '../../core/cluster-objects/other-programs.ts'
import { compareText } from '../../core/compare.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import type { PluginObject, Workload } from './environment.ts'

export interface OtherLoadBalancer {
  readonly name: string
  /** `DaemonSet kube-system/svclb-traefik`. */
  readonly object: string
  /** True if it allocates or announces addresses of the same Services. */
  readonly conflicts: boolean
  readonly remedy: Remedy
}

/** `namespace`: that of Bellwether. */
export const findByWorkloads = (
  workloads: readonly Workload[],
  namespace: string,
): OtherLoadBalancer[] =>
  workloads
    .flatMap((workload) =>
      OTHER_PROGRAMS.flatMap(({ name, matches, loadBalancer }) => {
        if (!loadBalancer || !matches(workload) || loadBalancer.isOn?.(workload) === false)
          return []
        return {
          name,
          object: `${workload.kind} ${workload.namespace}/${workload.name}`,
          conflicts: loadBalancer.conflicts?.(workload, namespace) ?? true,
          remedy: loadBalancer.remedy,
        }
      }),
    )
    .sort((a, b) => compareText(a.object, b.object))

/** Finds objects that make Cilium or Calico allocate or announce Service addresses. */
export function findByPluginObjects(
  objects: readonly PluginObject[],
  ciliumConfig: Readonly<Record<string, string>> = {},
): OtherLoadBalancer[] {
  return objects.flatMap(({ kind, name, spec }): OtherLoadBalancer[] => {
    const object = `${kind} ${name}`
    switch (kind) {
      case 'CiliumLoadBalancerIPPool': {
        const conflicts = ciliumConfig['enable-lb-ipam'] !== 'false' && spec['disabled'] !== true
        const remedy = 'delete the pool, or set enable-lb-ipam to false in cilium-config'
        return [{ name: 'Cilium LB IPAM', object, conflicts, remedy }]
      }
      case 'CiliumL2AnnouncementPolicy': {
        const conflicts = ciliumConfig['enable-l2-announcements'] === 'true'
        const remedy = 'delete the policy, or set enable-l2-announcements to false in cilium-config'
        return [{ name: 'Cilium L2 announcements', object, conflicts, remedy }]
      }
      case 'IPPool': {
        const uses = spec['allowedUses']
        if (!Array.isArray(uses) || !uses.includes('LoadBalancer')) return []
        const remedy = 'remove LoadBalancer from allowedUses of the IPPool'
        return [{ name: 'Calico LoadBalancer IPAM', object, conflicts: true, remedy }]
      }
      case 'BGPConfiguration': {
        const blocks = spec['serviceLoadBalancerIPs']
        if (!Array.isArray(blocks) || blocks.length === 0) return []
        const remedy = 'remove blocks of our pools from serviceLoadBalancerIPs'
        return [{ name: 'Calico BGP', object, conflicts: false, remedy }]
      }
      default:
        return []
    }
  })
}

export function detectNetworkPlugins(workloads: readonly Workload[]): string[] {
  const daemonSets = workloads.filter(({ kind }) => kind === 'DaemonSet')
  return OTHER_PROGRAMS.flatMap(({ name, matches, isNetworkPlugin }) =>
    isNetworkPlugin && daemonSets.some(matches) ? [name] : [],
  )
}
