/** Random files as users write them, and what kubectl and the API server make of them. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { run } from '../../../tools/host/processes.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import type { ApiServer } from './api-server.ts'

const joined = (parts: readonly string[], maxLength: number) =>
  fc.array(fc.constantFrom(...parts), { minLength: 1, maxLength }).map((it) => it.join(''))

/** Words on which the versions of YAML and Go disagree. */
export const anyWord = fc.oneof(
  joined([...'0178', ...'eE._+-', '0x', '0o', '0b', '0X', 'f', ':1'], 4),
  fc.constantFrom(
    ...['e1', '0o17', '1e3', '1e999', '089', '1_000', '.5', '.inf', '1:30', '2024-01-02'],
    ...['y', 'No', 'oN', 'off', 'TRUE', '~', 'null', '=', 'k7${Tq}x9', 'ENC[x]', '{{ x }}'],
  ),
)

/** Texts of one line that need quotes or escapes. */
export const anyText = fc.oneof(
  anyWord,
  joined(
    [...'a #:\'"\\-*&!|>%@`,[]', '{{', '}}', '<<', 'ü', '\t', '\u001b', '\u007f', '\u2028'],
    5,
  ),
)

const anyScalar = fc.oneof(
  anyWord,
  anyWord.map((it) => `'${it}'`),
  anyText.map((it) => JSON.stringify(it).replaceAll(/[\u007f\u2028]/g, '\\N')),
)

export interface WrittenObject {
  readonly kind: 'Eip' | 'BgpPeer'
  /** Where the file can be wrong. */
  readonly field: string
  /** Lines after `metadata.name`. */
  readonly lines: string
}

const eip = (field: string, spec: string, metadata = ''): WrittenObject => ({
  kind: 'Eip',
  field,
  lines: `${metadata}spec:\n  address: 10.0.0.0/28\n  namespaces: [shop]\n${spec}`,
})
const peer = (field: string, conf: string): WrittenObject => ({
  kind: 'BgpPeer',
  field,
  lines: `spec:\n  conf:\n    neighborAddress: 10.0.0.1\n    peerAs: 1\n${conf}`,
})

export const anyObject: fc.Arbitrary<WrittenObject> = fc.oneof(
  anyWord.map((it) => eip('priority', `  priority: ${it}\n`)),
  anyWord.map((it) => eip('disable', `  disable: ${it}\n`)),
  anyWord.map((it) => eip('rack', `  namespaceSelector:\n    rack: ${it}\n`)),
  anyScalar.map((it) => peer('authPassword', `    authPassword: ${it}\n`)),
  anyWord.map((it) => peer('localAs', `    localAs: ${it}\n`)),
  fc.constantFrom(
    eip('protocol', 'protocol: layer2\n'),
    eip('protocol', '  protocol: bgp\n  protocol: layer2\n'),
    eip('protocol', '  <<: { protocol: layer2 }\n'),
    eip('protocol', '  protocol:\n'),
    eip('protocol', '  protocol: Layer2\n'),
    eip('Protocol', '  Protocol: layer2\n'),
    eip('label', '', '  label: { a: b }\n'),
    eip('labels', '', '  labels: { a: yes }\n'),
    eip('namespace', '', '  namespace: shop\n'),
    peer('vrf', '  vrf: red\n'),
  ),
)

/** Returns the paths of the files, which it writes to a new folder. */
export function writeFiles(folder: string, texts: readonly string[]): string[] {
  mkdirSync(folder)
  return texts.map((text, index) => {
    const path = join(folder, `${String(index).padStart(4, '0')}.yaml`)
    writeFileSync(path, text)
    return path
  })
}

export interface StoredObject {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly spec?: Readonly<Record<string, unknown>>
}

/** Returns the objects of a folder that the API server would store, and the errors for the others. */
export async function dryRun(api: ApiServer, folder: string) {
  const { kubectl } = await binaries()
  const argv = ['--kubeconfig', api.kubeconfig, 'create', '--dry-run=server', '-f', folder]
  const { stdout, stderr } = await run([kubectl, ...argv, '-o', 'json'])
  const texts = stdout.split(/(?<=^\}\n)/m).filter(Boolean)
  return { objects: texts.map((it) => JSON.parse(it) as StoredObject), errors: stderr }
}
