/**
 * Settings for a cluster without kube-proxy (docs/platforms.md#without-kube-proxy). Each move of an
 * address breaks its connections there, so addresses should move as rarely as with MetalLB.
 */
import { readFlag, readSwitch } from '../../core/cluster-objects/pod-flags.ts'
import type { PodObject } from '../../core/cluster-objects/pods.ts'
import { chooseDefaultDetection } from '../../core/failure-detector/detector-profiles.ts'
import { ok, warning } from '../findings.ts'
import type { Findings } from '../findings.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { findBypassingProxy } from './bypassing-proxy.ts'
import type { EnvironmentObjects } from './environment.ts'

export function checkAddressMoves(index: SnapshotIndex, environment: EnvironmentObjects): Findings {
  const { namespace, speakers, flags, config, bgp } = index.snapshot
  const proxy = findBypassingProxy(environment, index.speakerViews.available.values())
  if (proxy === undefined || speakers.size < 2) return undefined
  // With BGP alone, neither a stall nor a cordon moves an address.
  if (config.l2Advertisements.length === 0 && bgp.advertisements.length > 0) return undefined
  const isFast = [...speakers.values()].some(movesAfterStall)
  const { connectionForwarding: forwards, ignoreExcludeLabel } = flags
  if (!isFast && !forwards) return ok('a short stall of a node moves no address')

  // The full manifest has both. With --ignore-exclude-lb, a cordon replaces `drain`.
  const dropsCordon = forwards && flags.releaseCordoned && !ignoreExcludeLabel
  const causes = [
    isFast && 'a stall of a second moves addresses',
    forwards && 'connection forwarding cannot prevent that',
  ]
  const variables = [
    isFast && 'BELLWETHER_FAILURE_DETECTION=patient',
    forwards && 'BELLWETHER_CONNECTION_FORWARDING-',
    dropsCordon && 'BELLWETHER_RELEASE_CORDONED-',
  ]
  const values = [
    isFast && 'add --failure-detection=patient to speaker.extraArgs',
    forwards && 'remove connectionForwarding',
    dropsCordon && 'remove speaker.releaseCordoned',
  ]
  // A flag takes precedence over the variable.
  const isChosen = [...speakers.values()].some(({ args }) => readFlag(args, 'failure-detection'))
  const removal = isFast && isChosen ? ', and remove any --failure-detection from its args' : ''
  return warning(
    `with ${proxy} instead of kube-proxy, each move of an address breaks its connections: ${join(causes, ', and ')}`,
    `use the settings of docs/platforms.md#without-kube-proxy. With a manifest: kubectl -n ${namespace} set env daemonset/speaker -c speaker ${join(variables, ' ')}${removal}. With the chart: ${join(values, ', ')}`,
  )
}

function movesAfterStall({ args }: PodObject): boolean {
  const isWan = readSwitch(args, 'ml-wan-config')
  const forwards = readSwitch(args, 'connection-forwarding')
  const detection =
    readFlag(args, 'failure-detection') || chooseDefaultDetection({ isWan, forwards })
  return detection === 'steady' || detection === 'fast'
}

const join = (parts: readonly (string | false)[], separator: string): string =>
  parts.filter(Boolean).join(separator)
