/**
 * Notices that the node has got another address since the start of this speaker. Its sockets and its environment keep
 * the old one; a new container gets the new one.
 */
import type { Node } from '../../core/config/model.ts'
import { formatIp } from '../../core/net/ip.ts'

/**
 * `bindAddress`: of the gossip sockets. The returned function returns the new address once; undefined while the old one exists,
 * and until the kubelet has reported another one that does.
 */
export function watchNodeAddress(
  bindAddress: string,
  listLocal: () => ReadonlySet<string>,
): (node: Pick<Node, 'addresses'> | undefined) => string | undefined {
  /** The change has been reported, or no interface had the address at the start. */
  let isDone = !listLocal().has(bindAddress)
  const family = bindAddress.includes(':') ? 6 : 4
  return (node) => {
    if (!node || isDone) return undefined
    const reported = node.addresses.filter((ip) => ip.family === family).map(formatIp)
    if (reported.length === 0 || reported.includes(bindAddress)) return undefined
    const local = listLocal()
    if (local.has(bindAddress)) return undefined
    const address = reported.find((it) => local.has(it))
    isDone = address !== undefined
    return address
  }
}
