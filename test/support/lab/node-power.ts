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

function signalPods(lab: LabContext, node: string, signal: NodeJS.Signals): void {
  for (const pid of findCgroupProcesses(cgroupFolders(lab.prefix, node))) killIfExists(pid, signal)
}

/** Kills the kubelet and kube-proxy. The pods go on. */
export async function stopKubelet(lab: LabContext, node: string): Promise<void> {
  await Promise.all(daemonsOf(node).map((name) => lab.daemons.stop(name)))
}

/** Sends SIGTERM to all processes, as systemd does. 5 s later, the node is off. Returns that time. */
export async function shutDownNode(lab: LabContext, node: string): Promise<number> {
  for (const name of daemonsOf(node)) lab.daemons.signal(name, 'SIGTERM')
  signalPods(lab, node, 'SIGTERM')
  await delay(STOP_MS)
  return powerOffNode(lab, node)
}

/** Cuts the node off, and then removes its processes, rules and conntrack entries. Returns the time just before the cut. */
export async function powerOffNode(lab: LabContext, node: string): Promise<number> {
  const offAt = Date.now()
  await cutCable(lab.prefix, node)
  await stopKubelet(lab, node)
  signalPods(lab, node, 'SIGKILL')
  await must(inHost(lab.prefix, node, ['nft', 'flush', 'ruleset']))
  for (const program of ['iptables-legacy-restore', 'ip6tables-legacy-restore']) {
    await must(inHost(lab.prefix, node, [program, '--wait']), { input: EMPTY_IPTABLES })
  }
  await must(inHost(lab.prefix, node, ['conntrack', '--flush']))
  return offAt
}

/** Connects the node and starts its kubelet, which starts the pods. */
export async function bootNode(lab: LabContext, node: string): Promise<void> {
  const host = lab.nodes.find(({ name }) => name === node)
  if (host === undefined) throw new Error(`no node ${node}`)
  await healCable(lab.prefix, node)
  await startKubelet(lab, host)
}
