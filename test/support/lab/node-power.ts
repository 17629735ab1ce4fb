/** Shuts a node down and boots it again, without graceful shutdown of the kubelet: no pod is deleted. */
import { setTimeout as delay } from 'node:timers/promises'
import { cgroupFolders, findCgroupProcesses } from './cgroups.ts'
import type { LabContext } from './context.ts'
import { cutCable, healCable } from './faults.ts'
import { startKubelet } from './node.ts'
import { killIfExists, must } from '../../../tools/host/processes.ts'
import { inHost } from './topology.ts'

/** systemd gives them up to 90 s, but most end sooner. */
const STOP_MS = 5000
const EMPTY_IPTABLES = ['filter', 'nat', 'mangle'].map((it) => `*${it}\nCOMMIT\n`).join('')

const daemonsOf = (node: string): string[] => [`kubelet-${node}`, `proxy-${node}`]

/** Sends SIGTERM to all processes, as systemd does. 5 s later, the node is gone. */
export async function shutDownNode(lab: LabContext, node: string): Promise<void> {
  const cgroups = cgroupFolders(lab.prefix, node)
  const signalPods = (signal: NodeJS.Signals) => {
    for (const pid of findCgroupProcesses(cgroups)) killIfExists(pid, signal)
  }
  for (const name of daemonsOf(node)) lab.daemons.signal(name, 'SIGTERM')
  signalPods('SIGTERM')
  await delay(STOP_MS)
  await cutCable(lab.prefix, node)
  await Promise.all(daemonsOf(node).map((name) => lab.daemons.stop(name)))
  signalPods('SIGKILL')
  await must(inHost(lab.prefix, node, ['nft', 'flush', 'ruleset']))
  for (const program of ['iptables-legacy-restore', 'ip6tables-legacy-restore']) {
    await must(inHost(lab.prefix, node, [program, '--wait']), { input: EMPTY_IPTABLES })
  }
}

/** Connects the node and starts its kubelet, which starts the pods. */
export async function bootNode(lab: LabContext, node: string): Promise<void> {
  const host = lab.nodes.find(({ name }) => name === node)
  if (host === undefined) throw new Error(`no node ${node}`)
  await healCable(lab.prefix, node)
  await startKubelet(lab, host)
}
