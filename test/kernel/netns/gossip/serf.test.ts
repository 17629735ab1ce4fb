/** Bellwether members in a cluster with Debian's serf, which uses hashicorp/memberlist. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { aesGcm, randomNonce } from '../../../../src/adapters/sockets/aes-gcm.ts'
import { systemClock } from '../../../../src/adapters/process/clock.ts'
import { LAN } from '../../../../src/core/memberlist/memberlist-profiles.ts'
import { GossipShell } from '../../../../src/speaker/gossip-thread/gossip-shell.ts'
import { MemoryLog } from '../../../fakes/memory-log.ts'
import { run } from '../../../../tools/host/processes.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { SUBNET } from './gossip-cluster.ts'
import { ensureUnpacked } from '../../../../tools/host/packages.ts'

const PORT = 17946
const ADDRESS = `${SUBNET}.1`
/** serf accepts only members that announce its own protocol versions. */
const SERF_VSN = Uint8Array.of(1, 5, 2, 2, 5, 4)
const KEY = Buffer.from('0123456789abcdef0123456789abcdef')

interface Serf {
  readonly process: ChildProcess
  /** Returns the state of the Bellwether member as seen by serf: `alive`, `left` or `failed`. */
  readMemberState(): Promise<string | undefined>
  join(address: string): Promise<void>
  stop(signal: NodeJS.Signals): Promise<void>
}

async function startSerf(host: number, key: Uint8Array | undefined): Promise<Serf> {
  // Its package has a service, which would listen on the gossip port of the host.
  await ensureUnpacked('serf', '/usr/bin/serf')
  const address = `${SUBNET}.${host}`
  const rpc = `${address}:17373`
  const argv = ['agent', `-node=serf${host}`, `-bind=${address}:${PORT}`, `-rpc-addr=${rpc}`]
  if (key) argv.push(`-encrypt=${Buffer.from(key).toString('base64')}`)
  const process = spawn('serf', argv, { stdio: 'ignore' })
  const runCommand = (command: string, ...args: string[]) =>
    run(['serf', command, `-rpc-addr=${rpc}`, ...args])
  await until('serf to answer', async () => (await runCommand('members')).code === 0)
  return {
    process,
    async readMemberState() {
      const { stdout } = await runCommand('members')
      return /^bellwether\s+\S+\s+(\w+)/m.exec(stdout)?.[1]
    },
    async join(to) {
      const { code, stdout, stderr } = await runCommand('join', `${to}:${PORT}`)
      assert.equal(code, 0, stdout + stderr)
    },
    async stop(signal) {
      if (process.exitCode !== null || process.signalCode !== null) return
      process.kill(signal)
      await once(process, 'exit')
    },
  }
}

async function startMember(key: Uint8Array | undefined) {
  const security = {
    keys: key ? [key] : [],
    cipher: aesGcm,
    nonce: randomNonce,
  }
  const where = { name: 'bellwether', bindAddress: ADDRESS, bindPort: PORT }
  const options = { ...where, profile: LAN, security, vsn: SERF_VSN }
  const log = new MemoryLog()
  const shell = await GossipShell.open(options, {
    clock: systemClock,
    log,
    random: Math.random,
    membersChanged: () => undefined,
  })
  const state = (name: string) => reading(`state of ${name}`, shell.node.members.get(name)?.state)
  return { shell, log, state }
}

for (const [how, key] of [
  ['not encrypted', undefined],
  ['encrypted', KEY],
] as const) {
  test(`netns/serf: ${how}, join in both directions, crash of a serf, leave of the Bellwether member`, async () => {
    const member = await startMember(key)
    const [first, second] = await Promise.all([startSerf(2, key), startSerf(3, key)])
    try {
      assert.equal(
        await member.shell.join(`${SUBNET}.2`, PORT),
        true,
        JSON.stringify(member.log.lines),
      )
      await until('both members to see each other', async () => {
        return member.state('serf2') === 'alive' && (await first.readMemberState()) === 'alive'
      })
      await second.join(ADDRESS)
      await until('the third member to be known to all', async () => {
        return member.state('serf3') === 'alive' && (await second.readMemberState()) === 'alive'
      })
      await first.stop('SIGKILL')
      await until('the killed member to be dead', () => member.state('serf2') === 'dead')
      const other = member.state('serf3')
      assert.equal(other, 'alive', `${other}: ${JSON.stringify(member.log.lines)}`)
      assert.equal(await second.readMemberState(), 'alive')
      member.shell.leave()
      // serf may call it 'failed', since its own protocol did not announce the leave.
      const hasLeft = async () =>
        ['left', 'failed'].includes((await second.readMemberState()) ?? '')
      await until('the leave to be known', hasLeft)
    } finally {
      member.shell.close()
      await first.stop('SIGKILL')
      await second.stop('SIGKILL')
    }
  })
}

test('netns/serf: a member with another key cannot join', async () => {
  const member = await startMember(KEY)
  const serf = await startSerf(4, Buffer.from('another key of thirty-two bytes!'))
  try {
    assert.equal(
      await member.shell.join(`${SUBNET}.4`, PORT),
      false,
      JSON.stringify(member.log.lines),
    )
    assert.equal(member.state('serf4'), undefined)
  } finally {
    member.shell.close()
    await serf.stop('SIGKILL')
  }
})
