/** The controller and the plugin read the flags of a speaker from its pod, and must get what it runs with. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseFlags } from '../../adapters/process/flags.ts'
import { listArguments, readComponentFlags } from '../../core/cluster-objects/pod-flags.ts'
import { FLAGS } from './flags.ts'

const value = fc.constantFrom('', 'true', 'false', 'False', '0', '1', 'T', '"false"', " 'true' ")
const argument = fc.oneof(
  fc
    .tuple(
      fc.constantFrom('--ignore-exclude-lb', '-release-cordoned', '--connection-forwarding'),
      fc.option(value),
    )
    .map(([flag, value]) => [value === null ? flag : `${flag}=${value}`]),
  fc.constantFrom(['--lb-class=a'], ['--lb-class', 'b'], ['--lb-class="c"'], ['--lb-class=']),
)
const variables = fc.dictionary(
  fc.constantFrom('BELLWETHER_RELEASE_CORDONED', 'BELLWETHER_CONNECTION_FORWARDING'),
  value,
)

test('speaker/flags: the flags that are read from a pod are those that its speaker runs with', async () => {
  const property = fc.property(fc.array(argument), variables, (list, variables) => {
    const parsed = parseFlags(FLAGS, list.flat(), variables)
    assert.ok(parsed.ok)
    const env = Object.entries(variables).map(([name, value]) => ({ name, value }))
    const args = listArguments({ command: ['node', '/app/speaker.js'], args: list.flat(), env })
    assert.partialDeepStrictEqual(readComponentFlags([{ component: 'speaker', args }]), {
      loadBalancerClass: parsed.values['lb-class'] || undefined,
      ignoreExcludeLabel: parsed.values['ignore-exclude-lb'],
      releaseCordoned: parsed.values['release-cordoned'],
      connectionForwarding: parsed.values['connection-forwarding'],
    })
  })
  await fc.assert(property, { seed: 1, numRuns: 1000 })
})
