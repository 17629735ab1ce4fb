/** Checks whether a Service gets an address at all: its type and class, the configuration, the controller. */
import { describeAnnotationProblem } from '../../core/config/annotation-problems.ts'
import { formatProblem } from '../../core/config/config-problem.ts'
import type { ConfigProblem } from '../../core/config/config-problem.ts'
import { describeOtherClass, fixLeftBehind } from '../../core/config/load-balancer-class.ts'
import type { Service } from '../../core/config/model.ts'
import { limitMessage } from '../../core/event-message.ts'
import { formatList } from '../../core/format-list.ts'
import {
  findDeadExternalIps,
  findServiceAnnotationProblems,
} from '../../core/ipam/messages/service-warnings.ts'
import { removeFinalizers } from '../../core/ipam/messages/holder-remedies.ts'
import { isLeftBehind } from '../../core/ipam/stored/left-services.ts'
import { findForbiddenRequests } from '../../core/ipam/pools/pool-limits.ts'
import { commonPorts, portsOf } from '../../core/ipam/ledger/sharing.ts'
import { memoize } from '../../core/memoize.ts'
import { formatIp } from '../../core/net/ip.ts'
import { NOT_ANNOUNCED } from '../../core/reasons/not-announced.ts'
import { parseAdvice } from '../../core/reasons/advice.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { asRemark, error, ok, unknown, warning } from '../findings.ts'
import type { Finding, Findings } from '../findings.ts'
import { canAnnounce, isManaged } from '../snapshot/services.ts'
import { findMissingLeader } from './leader-check.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { fixNode, podRemedy } from './node-fixes.ts'
import { describeFault } from './node-texts.ts'

export function checkType(service: Service): Finding {
  const { type, clusterIPs, key } = service
  if (type !== 'LoadBalancer') {
    const remedy: Remedy = `set spec.type of Service ${key} to LoadBalancer`
    return error(`${type}: only Services of type LoadBalancer get an address`, remedy)
  }
  if (clusterIPs.length === 0) {
    const remedy: Remedy = `recreate Service ${key} without clusterIP: None`
    return error('headless Services get no address', remedy)
  }
  return ok('LoadBalancer')
}

/** Its pods are usually gone, too. As an error, this check comes before that of the endpoints. */
export function checkDeletion(index: SnapshotIndex, service: Service): Findings {
  const { key, pendingFinalizers, ingress } = service
  if (!pendingFinalizers) return undefined
  const kept = ingress.length > 0 ? `, and keeps ${formatList(ingress)} until then` : ''
  const text = `it is being deleted: it waits for ${formatList(pendingFinalizers)}${kept}`
  const failed = index.isAnnounced(service) ? warning : error
  return failed(text, removeFinalizers(key, pendingFinalizers))
}

export function checkClass(index: SnapshotIndex, service: Service): Finding {
  const { flags, unavailable } = index.snapshot
  const { loadBalancerClass: requested, key } = service
  const { loadBalancerClass: served } = flags
  if (unavailable.pods !== undefined && requested !== undefined) return unknown(unavailable.pods)
  if (requested === served) return ok(requested ?? 'none, as served by Bellwether')
  if (canAnnounce(index.snapshot, service)) return checkOtherClass(index, service)
  if (
    service.ingress.length === 0 &&
    requested !== undefined &&
    isAnnouncedClass(index, requested)
  ) {
    const text = `${requested}: its controller has assigned no address yet`
    return error(
      text,
      `check the controller of class ${requested}: the nodes only announce its addresses`,
    )
  }
  const text = describeOtherClass(requested, served)
  if (isLeftBehind(service, served, index.snapshot.config.pools))
    return error(text, fixLeftBehind(`Service ${key}`, requested, served))
  const change = served === undefined ? 'without it' : `with spec.loadBalancerClass: ${served}`
  const remedy: Remedy =
    service.ingress.length > 0
      ? `see the load balancer that assigned ${formatList(service.ingress)} to Service ${key}`
      : `recreate Service ${key} ${change}: spec.loadBalancerClass is immutable`
  return error(text, remedy)
}

const isAnnouncedClass = ({ snapshot }: SnapshotIndex, name: string): boolean =>
  [...snapshot.config.pools.values()].some((pool) => pool.announceClasses?.includes(name))

/** The addresses belong to a pool with the annotation `bellwether.io/announce-classes`. */
function checkOtherClass(index: SnapshotIndex, service: Service): Finding {
  const { loadBalancerClass = 'none', ingress, key } = service
  const hasSamePort = (other: Service) =>
    isManaged(index.snapshot, other) && commonPorts(portsOf(other), portsOf(service)).length > 0
  const taken = ingress.find((ip) => index.holders(ip).some(hasSamePort))
  if (taken === undefined) {
    const text = `${loadBalancerClass}: another load balancer assigns the addresses, the nodes announce them`
    return ok(text)
  }
  const remedy: Remedy = `let the load balancer that assigned ${taken} to Service ${key} assign another address`
  return error(`${loadBalancerClass}: ${NOT_ANNOUNCED.portTaken.text}`, remedy)
}

/** Returns the misspelled keys and wrong values. `works`: a node announces the Service, but perhaps not as requested. */
export const checkAnnotations = (
  { allocator }: SnapshotIndex,
  service: Service,
  works: boolean,
): Findings =>
  findServiceAnnotationProblems(allocator, service, service.ips).map((problem) => {
    const { key, message, effect, suggestion } = problem
    const annotation = `the annotation ${key} of Service ${service.key}`
    if (effect !== undefined) {
      const text = limitMessage(`${key}: ${describeAnnotationProblem(problem)}`)
      return warning(text, `correct ${limitMessage(`${annotation}: ${message}`)}`)
    }
    if (problem.isLabel) {
      const remedy: Remedy = `move ${key} of Service ${service.key} from metadata.labels to metadata.annotations`
      return warning(`no effect: ${key} ${message}`, remedy)
    }
    const failed = works ? warning : error
    return suggestion === undefined
      ? failed(`no effect: ${key}: ${message}`, `remove ${annotation}`)
      : failed(`no effect: ${key}`, `rename ${annotation} to ${suggestion}, or remove it`)
  })

/** Returns what the pools of the Service limit or forbid. */
export const checkPoolLimits = ({ allocator }: SnapshotIndex, service: Service): Findings =>
  findForbiddenRequests(service, allocator.pools.poolsOf(service.ips) ?? [], service.ips).map(
    ({ key, pool, limitKey, message }) =>
      warning(
        message,
        `change the annotation ${key} of Service ${service.key}, or ${limitKey} of IPAddressPool ${pool}`,
      ),
  )

/** Returns a problem if clients cannot reach some external IPs of the Service. */
export function checkExternalIps({ allocator }: SnapshotIndex, service: Service): Findings {
  const dead = findDeadExternalIps(allocator, service).map(formatIp)
  if (dead.length === 0) return undefined
  const remedy: Remedy = `request ${dead[0] ?? ''} for Service ${service.key} with the annotation metallb.io/loadBalancerIPs, and remove it from spec.externalIPs`
  return warning(`no node announces ${formatList(dead)}`, remedy)
}

/** Names the clients that may connect, if the Service restricts them. */
export const checkClients = ({ sourceRanges }: Service): Findings =>
  sourceRanges &&
  ok(`only ${formatList(sourceRanges)} (loadBalancerSourceRanges)`, [
    'connections of other clients time out, even if ping gets an answer',
  ])

/** Objects that are checked separately: they do not affect pools and layer 2. */
const BGP_OBJECT = /^(?:BGPPeer|BGPAdvertisement|BFDProfile|Community)\//

/** `works`: an invalid configuration is not the reason if the Service is unreachable, so it is only a warning. */
export function checkConfiguration(index: SnapshotIndex, works: boolean, usesBgp = false): Finding {
  const { isOfBgp, ...finding } = judgeConfiguration(index)
  const isUnrelated = works || (isOfBgp && !usesBgp)
  return finding.status === 'error' && isUnrelated ? { ...finding, status: 'warning' } : finding
}

/** `isOfBgp`: only objects of BGP are invalid. */
const judgeConfiguration = memoize((index: SnapshotIndex): Finding & { isOfBgp?: boolean } => {
  const { snapshot, nodeStates } = index
  const { configProblems, configurationStates, unavailable } = snapshot
  // The state of a failed node is old.
  const invalid = configurationStates.filter(
    ({ result, node }) => result === 'Invalid' && !nodeStates.hasFailed(node),
  )
  const problems = [
    ...configProblems.map((problem) => formatProblem(problem)),
    ...invalid.flatMap(({ errorSummary }) => errorSummary.split('\n')),
  ].filter((line) => line !== '')
  const stateRef = `ConfigurationState/${invalid[0]?.name ?? ''}`
  const [first] = problems
  if (first !== undefined) {
    const reporters = formatList(invalid.map((state) => state.name))
    const source = reporters === '' ? '' : ` (reported by ${reporters})`
    const isOverlap = (it: ConfigProblem) => it.transient && it.object.startsWith('IPAddressPool/')
    const effect =
      configProblems.length > 0 && configProblems.every(isOverlap)
        ? 'Services keep the addresses that pools have in common, but no other Service gets one'
        : 'the last valid configuration stays in use'
    const text = `invalid${source}: ${effect}`
    const object = configProblems[0]?.object ?? /^([A-Z]\w+\/[^\s:]+)/.exec(first)?.[1] ?? stateRef
    const finding = error(text, { object, remedy: `correct ${first}` }, [...new Set(problems)])
    return { ...finding, isOfBgp: problems.every((line) => BGP_OBJECT.test(line)) }
  }
  if (invalid.length > 0) return error('invalid', { object: stateRef, remedy: `see ${stateRef}` })
  const missing =
    unavailable.pools ?? unavailable.l2Advertisements ?? unavailable.configurationStates
  if (missing !== undefined) return unknown(missing)
  const users = configurationStates.filter(({ result }) => result === 'Valid').length
  return ok(users > 0 ? `valid, in use by ${users} components` : 'valid')
})

/** `works`: the Service has an address, so that a missing controller is only a warning. */
export function checkController(index: SnapshotIndex, works: boolean): Finding {
  const { snapshot, nodeStates, readyControllers: ready } = index
  const { controllers, unavailable, namespace, clues } = snapshot
  if (unavailable.pods !== undefined) return unknown(unavailable.pods)
  const missingLeader = findMissingLeader(snapshot, works)
  // The log of a pod on a failed node cannot be read.
  const reachable = controllers.filter(({ node }) => !nodeStates.hasFailed(node))
  if (controllers[0] && reachable.length === 0 && (ready.length === 0 || missingLeader)) {
    const { node } = controllers[0]
    const text = `no controller works, because ${describeFault(index, node)}`
    return (works ? warning : error)(text, fixNode(index, node))
  }
  if (missingLeader) return missingLeader
  const crashing = reachable.find(({ crashMessage }) => crashMessage !== undefined)
  const count = `${ready.length} of ${controllers.length} pods ready`
  if (ready.length > 0 && !crashing) return ok(count)
  if (ready.length > 0 && crashing) {
    const { name, notReadyReason = '' } = crashing
    const fix = { object: `Pod/${namespace}/${name}`, remedy: podRemedy(crashing, namespace) }
    return asRemark(warning(`${count}; ${name}: ${notReadyReason}`, fix))
  }
  const pod = crashing ?? reachable[0]
  const text = pod ? `no pod is ready: ${pod.notReadyReason ?? ''}` : 'there is no pod'
  const remedy: Remedy = pod
    ? podRemedy(pod, namespace)
    : `find out why the controller has no pod: kubectl -n ${namespace} describe deployment controller`
  const own = clues?.controllerProblem ? parseAdvice(clues.controllerProblem, remedy) : undefined
  const fix = { object: `Deployment/${namespace}/controller`, remedy: own?.remedy ?? remedy }
  return { ...(works ? warning : error)(text, fix), ...(own && { symptom: own.text }) }
}
