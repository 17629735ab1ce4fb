/** Finds a replacement of kube-proxy that takes the packets of Services before the rules of connection forwarding see them. */
import { isCalico, isOvnKubernetes } from '../../core/cluster-objects/other-programs.ts'
import { REPLACED } from '../../core/diagnosis/kube-proxy.ts'
import { findServiceProxy } from '../snapshot/service-proxy.ts'
import type { SpeakerView } from '../snapshot/speaker-views.ts'
import type { EnvironmentObjects } from './environment.ts'

/** Returns its name. Without `views`, as before a switch from MetalLB, it finds only those that the cluster's objects show. */
export function findBypassingProxy(
  { ciliumConfig, workloads }: EnvironmentObjects,
  views: Iterable<Pick<SpeakerView, 'kubeProxy'>> = [],
): string | undefined {
  if (findServiceProxy([], ciliumConfig.value) === 'cilium') return 'Cilium'
  if (workloads.value?.some(isOvnKubernetes)) return 'OVN-Kubernetes'
  const states = [...views].flatMap(({ kubeProxy }) => kubeProxy ?? [])
  const isReplaced = states.length > 0 && states.every((it) => it === REPLACED)
  // Only Calico is known to pass the packets on.
  return isReplaced && workloads.value?.some(isCalico) === false ? 'another program' : undefined
}
