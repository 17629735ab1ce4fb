/** Half-open connections to ports of this host, which answer by a reset. The times are not those of the clock. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePorts } from '../../../test/lab/free-ports.ts'
import { until } from '../../../test/lab/until.ts'
import { VipTable } from '../../core/layer2/vip-table.ts'
import { ForwardingChecker } from './forwarding-checker.ts'
import { systemForwardingTests } from './kernel.ts'

test('speaker/forwarding-checker: closes each connection before the application notices it, however rare the checks are', async () => {
  const [checkPort = 0] = await freePorts(1)
  const ips = ['127.0.0.1', '127.0.0.2']
  const [first, second] = new VipTable(
    ips.map((ip) => ({ ip, interfaces: 'all' as const, checkPort })),
  )
  assert.ok(first && second)
  const links = { addresses: [] }
  const checker = new ForwardingChecker(systemForwardingTests)
  checker.checks.update(0, [first])
  let now = 0
  await until('an answer', () => checker.run((now += 20), links), { everyMs: 1 })
  checker.checks.update(now, [first, second])
  // After 10 s without an answer, the next check follows after 200 ms.
  now += 10_000
  checker.run(now, links)
  assert.equal(checker.deadline, now + 150)
  assert.ok(checker.run(now + 150, links))
  assert.equal(checker.deadline, Infinity)
})
