/** Links and addresses of this node, updated by rtnetlink(7) notifications. */
import { LinkTable } from '../../core/net/links.ts'
import { decodeLinkMessages } from '../../core/wire/rtnetlink.ts'
import { ERRNO, close, must } from './libc.ts'
import { MAX_DATAGRAM_BYTES, readDump } from './netlink-dump.ts'
import { openNetlink, receiveNetlink, withNetlink } from './netlink-socket.ts'

const GROUPS = { link: 0x1, ipv4Address: 0x10, ipv6Address: 0x100 } as const

export class LinkMonitor {
  readonly fd: number
  readonly #buffer = new Uint8Array(MAX_DATAGRAM_BYTES)
  #table: LinkTable
  /** Notifications were lost, or a change interrupted the dump. */
  #isOutdated: boolean

  /** Throws if the kernel refuses. */
  constructor() {
    this.fd = openNetlink(GROUPS.link | GROUPS.ipv4Address | GROUPS.ipv6Address)
    const { table, isComplete } = dump()
    this.#table = table
    this.#isOutdated = !isComplete
  }

  get table(): LinkTable {
    return this.#table
  }

  /**
   * Applies pending notifications. Returns true if the table may have changed. Throws if the kernel refuses.
   */
  update(): boolean {
    let changed = false
    for (;;) {
      const length = receiveNetlink(this.fd, this.#buffer)
      if (length === -ERRNO.EAGAIN) break
      changed = true
      if (length === -ERRNO.ENOBUFS) this.#isOutdated = true
      else must(length, 'recvfrom(AF_NETLINK)')
      // The dump is newer than the rest of the queue, which must not overwrite it.
      if (this.#isOutdated) continue
      const changes = decodeLinkMessages(this.#buffer.subarray(0, length))
      if (changes.ok) for (const change of changes.value) this.#table.apply(change)
      else this.#isOutdated = true
    }
    if (this.#isOutdated) this.#refresh()
    return changed
  }

  /** After an interrupted dump, the notification of the interrupting change causes the next one. */
  #refresh(): void {
    const { table, isComplete } = dump()
    if (!isComplete) return
    this.#table = table
    this.#isOutdated = false
  }

  close(): void {
    close(this.fd)
  }
}

/**
 * Reads all links and addresses, on a separate socket so that notifications and dump do not mix. A change interrupts
 * the dump: kube-proxy with IPVS may add an address for each Service.
 */
function dump(): { readonly table: LinkTable; readonly isComplete: boolean } {
  return withNetlink((fd) => {
    const table = new LinkTable()
    const isComplete = (['links', 'addresses'] as const).every((what) =>
      readDump(fd, what, decodeLinkMessages, (message) => table.apply(message)),
    )
    return { table, isComplete }
  })
}
