/** Rules of the ingress hook, which pass packets of addresses that all nodes serve (core/data-path/rules/all-nodes-rules.ts). */
import { findOwnAddress } from '../adapters/sockets/interface-addresses.ts'
import {
  DELETE_INGRESS,
  buildIngress,
  renewIngressAddresses,
} from '../core/data-path/rules/all-nodes-rules.ts'
import { BucketElements, ingressContents } from '../core/data-path/rules/bucket-elements.ts'
import type { AllNodesAddress } from '../core/data-path/forwarding-table.ts'
import { runScript, runTool } from './run-tool.ts'

export class IngressRules {
  readonly #elements = new BucketElements(ingressContents)
  /** Interfaces in the kernel, as text; undefined: those of the previous process. */
  #interfaces: string | undefined

  /** Without them, the hook `prerouting` passes all packets: a kernel without `fwd` is no error. */
  async setAddresses(
    interfaces: readonly string[],
    addresses: readonly AllNodesAddress[],
  ): Promise<void> {
    const isUnused = addresses.length === 0
    const key = isUnused ? '' : interfaces.join()
    if (key !== this.#interfaces) {
      this.#elements.setApplied(undefined)
      const script = isUnused ? DELETE_INGRESS : buildIngress(interfaces)
      const { code } = await runTool('nft', ['-f', '-'], script)
      this.#interfaces = code === 0 ? key : ''
    }
    if (this.#interfaces === '') return
    const script = renewIngressAddresses(groupByInterface(addresses))
    await runWithElements(this.#elements, addresses, script).catch(() => {
      // Another program has deleted the table.
      this.#interfaces = ''
    })
  }
}

/** Without those that no interface, or more than one, leads to. */
function groupByInterface(
  addresses: readonly AllNodesAddress[],
): ReadonlyMap<string, readonly AllNodesAddress[]> {
  const names = new Map<string, string | undefined>()
  for (const node of new Set(addresses.flatMap(({ nodes }) => nodes))) {
    names.set(node, findOwnAddress(node)?.name)
  }
  const groups = Map.groupBy(addresses, ({ nodes }) => {
    const [name, ...others] = new Set(nodes.map((node) => names.get(node)))
    return others.length === 0 ? (name ?? '') : ''
  })
  groups.delete('')
  return groups
}

/** Runs a script, and changes the elements in the same transaction. */
export async function runWithElements(
  elements: BucketElements,
  addresses: readonly AllNodesAddress[],
  script: string,
): Promise<void> {
  const run = () => runScript(script + elements.buildCommands(addresses))
  try {
    await run()
  } catch {
    elements.setApplied(undefined)
    await run()
  }
  elements.setApplied(addresses)
}
