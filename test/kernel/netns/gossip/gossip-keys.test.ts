/**
 * Key rotation in a running cluster (docs/operate.md#rotate-the-gossip-key). Three Bellwether members read the keys from their
 * Secrets, one after the other; a hashicorp/memberlist member encrypts with the hashed keys, and has all. No member is lost, every
 * datagram can be decrypted, and others can join at any time.
 */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { fingerprint, hashedKey, legacyKey } from '../../../../src/core/wire/memberlist/keyring.ts'
import { goMemberlist } from '../../../support/lab/software/go-memberlist.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { SUBNET, awaitAgreement, withPeers } from './gossip-cluster.ts'
import { Peer } from './gossip-peer.ts'
import { SecretDirectory } from '../../../fakes/secret-directory.ts'
import type { SecretFiles } from '../../../fakes/secret-directory.ts'

before(async () => void (await goMemberlist()), { timeout: 900_000 })

const [OLD, NEW] = ['the old secret', 'the new secret']
const keyOf = (secret: string): Uint8Array => legacyKey(Buffer.from(secret))
const hex = (secret: string, derive = hashedKey): string =>
  Buffer.from(derive(Buffer.from(secret))).toString('hex')

/** `primary`: secret of the key that encrypts. */
const STEPS: readonly [what: string, files: SecretFiles, primary: string][] = [
  ['new key added', { secretkey: OLD, 'secretkey-next': NEW }, OLD],
  ['new key used', { secretkey: NEW, 'secretkey-old': OLD }, NEW],
  ['old key removed', { secretkey: NEW }, NEW],
]
const UNREADABLE = /cannotDecrypt|encryptionVersion|[Nn]o installed keys could decrypt/

/** Joins each of `peers` with a new member that has these files, and leaves again. */
async function joinAndLeave(
  name: string,
  files: SecretFiles,
  peers: readonly Peer[],
): Promise<void> {
  const secret = new SecretDirectory(files)
  const port = peers[0]?.options.port ?? 0
  const flags = { secret: secret.path }
  const guest = await Peer.start({
    kind: 'bellwether',
    name,
    address: `${SUBNET}.${guests++}`,
    port,
    flags,
  })
  try {
    for (const peer of peers)
      assert.equal(await guest.join(peer), 1, `${name}: ${peer.name}\n${guest.log}`)
    await awaitAgreement(`${name} joined`, [...peers, guest])
    guest.leave()
    await awaitAgreement(`${name} left`, peers)
    assert.doesNotMatch(guest.log, UNREADABLE)
  } finally {
    await guest.stop()
    secret.remove()
  }
}
let guests = 200

test('netns/gossip-keys: a key rotation in three steps loses no member and no datagram', async () => {
  const start = { secretkey: OLD }
  const secrets = new Map<string, SecretDirectory>()
  const flags = (kind: string, index: number) => {
    if (kind === 'memberlist') {
      return { keys: [hex(OLD), hex(NEW), hex(OLD, legacyKey), hex(NEW, legacyKey)].join() }
    }
    const secret = new SecretDirectory(start)
    secrets.set(`bellwether${index + 1}`, secret)
    return { secret: secret.path }
  }
  try {
    await withPeers(
      ['bellwether', 'memberlist', 'bellwether', 'bellwether'],
      flags,
      async (peers) => {
        const [first] = peers
        assert.ok(first)
        for (const peer of peers.slice(1)) assert.equal(await peer.join(first), 1, peer.log)
        await awaitAgreement('joined', peers)
        let files: SecretFiles = start
        for (const [what, next, primary] of STEPS) {
          const before = files
          files = next
          for (const [index, peer] of peers.entries()) {
            if (peer.options.kind === 'memberlist') {
              peer.send(`use ${hex(primary)}`)
              await until(`${peer.name} to use the key`, () =>
                peer.hasReported('used', hex(primary)),
              )
            } else await changeSecret(peer, secrets.get(peer.name), next, primary)
            // Only some members have the new files at this moment.
            if (index === 1) {
              await joinAndLeave(`early, ${what}`, next, peers)
              await joinAndLeave(`late, ${what}`, before, peers)
            }
          }
          await awaitAgreement(what, peers)
        }
        for (const peer of peers) {
          const lost = peer.left.filter(
            (name) => !name.startsWith('early') && !name.startsWith('late'),
          )
          assert.deepEqual(lost, [], `${peer.name} lost ${lost.join()}\n${peer.log}`)
          assert.doesNotMatch(peer.log, UNREADABLE, `${peer.name}\n${peer.log}`)
        }
        // A member that has only the old key cannot join any more.
        await assert.rejects(joinAndLeave('too late', start, peers), /too late: bellwether1/)
      },
    )
  } finally {
    for (const secret of secrets.values()) secret.remove()
  }
})

/** Changes the Secret of a member and waits until the keys are loaded. */
async function changeSecret(
  peer: Peer,
  secret: SecretDirectory | undefined,
  files: SecretFiles,
  primary: string,
): Promise<void> {
  const others = Object.entries(files).flatMap(([name, text]) => {
    return name === 'secretkey' ? [] : [fingerprint(keyOf(text))]
  })
  const line = `gossip-keys-loaded ${JSON.stringify({ primary: fingerprint(keyOf(primary)), others })}`
  secret?.set(files)
  await until(`${peer.name} to say ${line}`, () => peer.log.includes(line), { everyMs: 20 })
}
