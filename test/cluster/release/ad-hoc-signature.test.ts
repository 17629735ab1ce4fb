/** Compares the signature for macOS with that of Go's linker, since macOS itself is not available. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { signAdHoc } from '../../../tools/release/ad-hoc-signature.ts'
import { locked } from '../../../tools/host/cache.ts'
import { goToolchain } from '../../../tools/host/go-toolchain.ts'
import { must } from '../../../tools/host/processes.ts'

const LC_CODE_SIGNATURE = 0x1d

/** Removes the last load command, which must be the signature, and the signature. */
function withoutSignature(signed: Buffer): Buffer {
  const end = 32 + signed.readUInt32LE(20)
  assert.equal(signed.readUInt32LE(end - 16), LC_CODE_SIGNATURE)
  const file = Buffer.from(signed.subarray(0, signed.readUInt32LE(end - 8)))
  file.fill(0, end - 16, end)
  file.writeUInt32LE(file.readUInt32LE(16) - 1, 16)
  file.writeUInt32LE(file.readUInt32LE(20) - 16, 20)
  return file
}

test('release: executables for macOS get the signature that Go writes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-macho-'))
  try {
    writeFileSync(join(folder, 'main.go'), 'package main\n\nfunc main() { println("hello") }\n')
    const { go, env } = await locked('kubernetes', goToolchain)
    const target = { GOOS: 'darwin', GOARCH: 'arm64', CGO_ENABLED: '0' }
    await must([go, 'build', '-o', 'signed', 'main.go'], {
      cwd: folder,
      env: { ...env, ...target },
    })
    const signed = readFileSync(join(folder, 'signed'))
    assert.ok(signAdHoc(withoutSignature(signed), 'a.out').equals(signed))
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test('release: a file that is no executable for macOS is refused', () => {
  assert.throws(() => signAdHoc(Buffer.alloc(100), 'a'), /expected a 64-bit Mach-O executable/)
})
