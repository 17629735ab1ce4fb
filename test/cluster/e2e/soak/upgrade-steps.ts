/** Changes the version of Bellwether in a cluster, as users do. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { NAMESPACE, pods, ready, speakersReady } from '../../../support/lab/product/bellwether.ts'
import { lab } from '../harness.ts'

const HALT_MS = 60_000

/** `kubectl apply` of a manifest, as docs/install.md says. */
export async function apply(text: string): Promise<void> {
  await lab.apply(text)
  // Ends a halted upgrade.
  await setStrategy('RollingUpdate')
  await ready(lab)
}

/** Removes the objects of a manifest, and with the CustomResourceDefinitions all pools. */
export const remove = (text: string): Promise<string> =>
  withFile(text, (file) => lab.kubectl('delete', '-f', file, '--ignore-not-found'))

/** Applies a manifest, but replaces only the speaker of the first node, and leaves it so for a minute. */
export async function replaceOneSpeaker(text: string): Promise<void> {
  await setStrategy('OnDelete')
  await lab.apply(text)
  const rollout = ['rollout', 'status', '--timeout=240s', 'deployment/controller']
  await lab.kubectl('-n', NAMESPACE, ...rollout)
  const pod = (await pods(lab, 'speaker')).get(lab.nodes[0] ?? '') ?? ''
  await lab.kubectl('-n', NAMESPACE, 'delete', 'pod', pod)
  await speakersReady(lab)
  await delay(HALT_MS)
}

async function setStrategy(type: 'OnDelete' | 'RollingUpdate'): Promise<void> {
  const patch = JSON.stringify({ spec: { updateStrategy: { type, rollingUpdate: null } } })
  await lab.kubectl('-n', NAMESPACE, 'patch', 'daemonset', 'speaker', '--type=merge', '-p', patch)
}

/** Returns the objects of the manifest `from` that `to` does not contain, and that still exist. */
export async function leftBehind(from: string, to: string): Promise<string[]> {
  const current = await existing(to)
  return (await existing(from)).filter((name) => !current.includes(name))
}

/** Returns the existing objects of a manifest, as `kind/name`. */
async function existing(text: string): Promise<string[]> {
  const get = (file: string) => lab.kubectl('get', '-f', file, '--ignore-not-found', '-o', 'name')
  return (await withFile(text, get)).split('\n').filter((name) => name !== '')
}

async function withFile<T>(text: string, work: (file: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-upgrade-'))
  try {
    const file = join(folder, 'manifest.yaml')
    writeFileSync(file, text)
    return await work(file)
  } finally {
    rmSync(folder, { recursive: true })
  }
}
