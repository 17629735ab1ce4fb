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
    const indexes = withNetlink(readIndexes)
    if (!indexes) return undefined
    return indexes.size === 0 ? [] : withNetlink((fd) => readNames(fd, indexes))
  } catch {
    return undefined
  }
}

function readIndexes(fd: number): ReadonlySet<number> | undefined {
  const indexes = new Set<number>()
  const isComplete = readDump(fd, 'qdiscs', decodeQdiscMessages, (it) => {
    if (it.kind === 'qdisc' && it.name === 'fq') indexes.add(it.index)
  })
  return isComplete ? indexes : undefined
}

function readNames(fd: number, indexes: ReadonlySet<number>): string[] | undefined {
  const names: string[] = []
  const isComplete = readDump(fd, 'links', decodeLinkMessages, (it) => {
    if (it.kind === 'link' && indexes.has(it.link.index)) names.push(it.link.name)
  })
  return isComplete ? names.sort() : undefined
}
