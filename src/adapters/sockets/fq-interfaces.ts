/** Asks the kernel which interfaces have the queue `fq`. Sends no packet, and needs no privilege. */
import { decodeQdiscMessages } from '../../core/wire/qdiscs.ts'
import { decodeLinkMessages } from '../../core/wire/rtnetlink.ts'
import { readDump } from './netlink-dump.ts'
import { withNetlink } from './netlink-socket.ts'

/**
 * Returns the sorted names of the interfaces with `fq`, also below another queue such as `mq`. Returns undefined if the kernel
 * refuses, or if a change interrupts the dump.
 */
export function listFqInterfaces(): string[] | undefined {
  try {
    return withNetlink(readNames)
  } catch {
    return undefined
  }
}

function readNames(fd: number): string[] | undefined {
  const indexes = new Set<number>()
  const hasQueues = readDump(fd, 'qdiscs', decodeQdiscMessages, (it) => {
    if (it.kind === 'qdisc' && it.name === 'fq') indexes.add(it.index)
  })
  if (!hasQueues) return undefined
  if (indexes.size === 0) return []
  const names: string[] = []
  const hasLinks = readDump(fd, 'links', decodeLinkMessages, (it) => {
    if (it.kind === 'link' && indexes.has(it.link.index)) names.push(it.link.name)
  })
  return hasLinks ? names.sort() : undefined
}
