/** Runs in an empty network namespace. Connects from each source to an address, and prints what a SynSocket gets. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { openSynSocket } from '../../../../src/adapters/sockets/syn-socket.ts'
import { parseRange } from '../../../../src/core/net/ip-range.ts'
import { formatIp } from '../../../../src/core/net/ip.ts'
import { must } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'

const [subnet = '', host = '', ...sources] = process.argv.slice(2)
const local = parseRange(subnet)
if (!local.ok) throw new Error(`invalid subnet ${subnet}`)
await must(['ip', 'link', 'set', 'lo', 'up'])
for (const address of [host, ...sources]) {
  await must(['ip', 'addr', 'add', address, 'dev', 'lo', ...(host.includes(':') ? ['nodad'] : [])])
}
// The kernel adds the route to an own IPv6 address a moment later. Without it, a SYN is repeated.
for (const address of [host, ...sources]) {
  await until(`the route to ${address}`, async () => {
    return (await must(['ip', 'route', 'get', address])).startsWith('local ')
  })
}
const socket = openSynSocket('lo', local.value.family, local.value)
for (const localAddress of sources) await once(connect({ host, port: 80, localAddress }), 'error')
for (const { client, address, port } of socket?.receive() ?? []) {
  process.stdout.write(`${formatIp(client)} ${formatIp(address)} ${port}\n`)
}
