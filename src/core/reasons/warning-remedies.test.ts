import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WARNING_CHECKS } from '../diagnosis/path-warnings.ts'
import { MAX_MESSAGE_LENGTH } from '../event-message.ts'
import { EVENTS } from './event-remedies.ts'
import { WARNING_REMEDIES, withRemedy } from './warning-remedies.ts'

const NORMAL = ['IPAllocated', 'ClearAssignment', 'nodeAssigned', 'AddressConflictResolved']
/** Their remedies depend on the facts. */
const WITH_OWN_REMEDY = [
  ...Object.keys(WARNING_CHECKS),
  'AllocationFailed',
  'AdditionalAssignFailed',
  'AddressLost',
  'PoolMissing',
  'LoadBalancerFailed',
  'not enough clusterips',
  'noclusterIPsIPFamily',
  'LoadBalancerClassNotServed',
  'ExternalIPNotAnnounced',
  'deprecatedAnnotation',
  'notAnnounced',
  'announceFailed',
  'AddressConflict',
  'DuplicateAnnouncement',
  'PrefixUnclear',
  'RoutingLoop',
  'OpenElbRunning',
  'GossipSecretMissing',
]

test('warning-remedies: each Warning has a remedy', () => {
  const known = [...NORMAL, ...WITH_OWN_REMEDY, ...Object.keys(WARNING_REMEDIES)]
  assert.deepEqual(
    Object.keys(EVENTS).filter((it) => !known.includes(it)),
    [],
  )
})

test('warning-remedies: a message has one remedy, however long it is', () => {
  const complete = (message: string) =>
    withRemedy({ type: 'Warning', reason: 'ConfigurationError', message }, 'BGPPeer a')
  assert.equal(complete('wrong. Remove it'), 'wrong. Remove it')
  const long = complete('x'.repeat(2000))
  assert.equal(long.length, MAX_MESSAGE_LENGTH)
  assert.match(long, /x…\. Correct BGPPeer a$/)
})

test('warning-remedies: the remedy of a decision follows a long list of pools', () => {
  const fix = { object: 'IPAddressPool/a', remedy: 'add addresses' } as const
  const event = { type: 'Warning', reason: 'AllocationFailed', message: 'x'.repeat(2000) } as const
  const message = withRemedy({ ...event, fix }, 'Service a')
  assert.equal(message.length, MAX_MESSAGE_LENGTH)
  assert.match(message, /x…\. Add addresses$/)
})

test('warning-remedies: a rejected home node may only be in hold-down', () => {
  const event = { type: 'Warning', reason: 'HomeNodeRejected', message: 'rejected' } as const
  assert.match(withRemedy(event, 'Service a/b'), /just returned.*hold-down/)
  assert.match(EVENTS.HomeNodeRejected, /just returned.*hold-down/)
})
