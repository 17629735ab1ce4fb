/** The error that a session reports after several failures. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BgpLink, SETTINGS } from '../../../test/fakes/bgp-link.ts'
import { ip } from '../../../test/fakes/segment.ts'
import { encodeMessage } from '../wire/bgp/message.ts'
import { encodeNotification } from '../wire/bgp/notification.ts'
import type { NotificationName } from '../wire/bgp/notification.ts'

const errorOf = (link: BgpLink) => link.session.status.lastError?.text ?? ''

function notify(link: BgpLink, name: NotificationName): void {
  link.network = 'silence'
  link.receive(encodeMessage('notification', encodeNotification(name)))
}

/** The router accepts the next connection, and answers with a NOTIFICATION or closes it. */
function refuse(link: BgpLink, name?: NotificationName): void {
  link.network = 'silence'
  while (link.session.status.state !== 'connect') link.pass(100)
  link.isReading = false
  link.accept({ asn: 64501 })
  if (name) notify(link, name)
  else link.run((session) => session.connection?.closed(undefined, link.now))
}

test('bgp/error-history: the error that ended a session stays until the next session', () => {
  const link = new BgpLink()
  notify(link, 'maxPrefixes')
  refuse(link)
  assert.match(errorOf(link), /^peer says: maximum number of prefixes [^;]*; then: closed before/)
  refuse(link, 'connectionRejected')
  assert.match(errorOf(link), /^peer says: maximum [^;]*; then: peer says: connection rej[^;]*$/)
  link.read()
  link.network = { asn: 64501 }
  link.pass(30_000)
  assert.equal(errorOf(link), '')
  notify(link, 'administrativeReset')
  assert.equal(errorOf(link), 'peer says: administrative reset')
})

test('bgp/error-history: a NOTIFICATION of either side also stays if there was no session', () => {
  const refused = new BgpLink({}, 'silence')
  refuse(refused, 'badPeerAs')
  refuse(refused)
  assert.match(errorOf(refused), /^peer says: bad peer AS[^;]*; then: closed before OPEN/)
  const refusing = new BgpLink({}, { asn: 1 })
  refuse(refusing)
  assert.match(errorOf(refusing), /^unexpected AS of the peer[^;]*; then: closed before OPEN/)
})

test('bgp/error-history: the errors of one router do not describe another one', () => {
  const link = new BgpLink()
  notify(link, 'maxPrefixes')
  link.run((session) => session.setSettings({ ...SETTINGS, address: ip('192.0.2.2') }, link.now))
  refuse(link)
  assert.match(errorOf(link), /^closed before OPEN/)
})
