/** Alerts about speakers and controllers that several faults fire. */
import type { Firing } from './pool-alerts.ts'

export const onNode = (node: number) => ({ instance: `10.0.0.${node}:9120`, node: `w${node}` })

export const duplicate = (ip: string): Firing => ({
  alert: 'BellwetherDuplicateAnnouncement',
  labels: { ip },
  message: `${ip} is announced by more than one node for more than a minute`,
})

export const partition = (node: number, known: number): Firing => ({
  alert: 'BellwetherGossipPartition',
  labels: onNode(node),
  message: `the speaker on w${node} knows only ${known} members; another speaker knows more`,
})

export const failover = (count: number, cause: string): Firing => ({
  alert: 'BellwetherFailover',
  labels: { cause },
  message: `failovers in the last 10 min: ${count}, cause ${cause}`,
})

export const NO_LEADER: Firing = {
  alert: 'BellwetherNoLeader',
  labels: {},
  message: 'no leading controller for more than a minute: new Services get no address',
}

export const down = (labels: Readonly<Record<string, string>>): Firing => ({
  alert: 'BellwetherSpeakerDown',
  labels,
  message: `no metrics from the speaker on ${labels['node'] ?? labels['instance']} for more than 2 min`,
})

export const lossy = (member: string, percent: number): Firing => ({
  alert: 'BellwetherPacketLoss',
  labels: { member },
  message: `${percent}% of the pings to ${member} are lost`,
})

export const networkProblem = (reason: string): Firing => ({
  alert: 'BellwetherNetworkProblem',
  labels: { ...onNode(1), reason },
  message: `the speaker on w1 reports ${reason}`,
})
