/** Connects the checks of this node's network: IPv6 prefixes, and its own address. */
import { formatIp } from '../../core/net/ip.ts'
import type { MainContext } from './context.ts'
import type { MainThreadDeps } from '../deps.ts'
import { watchNodeAddress } from '../kubernetes/moved-node.ts'
import { NodePrefixes } from '../kubernetes/node-prefixes.ts'

export function startNodeChecks(
  { clock, host, log, options, restart }: MainThreadDeps,
  { changes, table, configurationState }: MainContext,
): void {
  const nodePrefixes = new NodePrefixes({
    clock,
    getConfig: () => table.config,
    publish: (prefixes) => configurationState.extend({ prefixes }),
    read: () => host.readFile('/proc/net/if_inet6'),
  })
  changes.on('members', (members) => {
    const outdated = members.filter(
      (it) => it.checks?.api === 'outdated' && it.name !== options.node,
    )
    nodePrefixes.setOutdatedNodes(outdated.map(({ name }) => name))
  })
  const findNewAddress = watchNodeAddress(
    options.bindAddress,
    () => new Set(host.listInterfaceAddresses().map(({ address }) => formatIp(address))),
  )
  const restartIfMoved = () => {
    const address = findNewAddress(table.nodes.get(options.node))
    if (address === undefined) return
    log.warn('node-address-changed', { from: options.bindAddress, to: address })
    restart({
      text: `the node has the new address ${address}`,
      remedy: 'wait for the restart of the speaker',
    })
  }

  changes.on('objects', () => nodePrefixes.update()).on('objects', restartIfMoved)
}
