/** Sends TCP SYNs without a raw socket, and waits for no answer. */
import type { Ip } from '../../core/net/ip.ts'
import { bind, close, connect, getsockname } from './libc.ts'
import { AF, IP_OPTIONS, SOCK, encodeSockaddr, openSocket, setOption } from './open-socket.ts'

/** Sends one SYN for each TTL to an address of this host, all from the same free port. One that cannot be sent is left out. */
export function sendSyns(own: Ip, port: number, ttls: readonly number[]): void {
  const options = IP_OPTIONS[own.family]
  // The first socket writes its port here.
  const source = encodeSockaddr(own)
  for (const ttl of ttls) {
    const fd = openSocket(AF[own.family], SOCK.stream, [
      setOption(options.level, options.ttl, ttl),
      (it) => bind(it, source),
      (it) => getsockname(it, source),
    ])
    if (fd < 0) return
    connect(fd, encodeSockaddr(own, port))
    close(fd)
  }
}
