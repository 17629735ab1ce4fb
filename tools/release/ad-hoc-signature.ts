/**
 * Ad-hoc code signature for macOS executables, which Macs with Apple processors require. It contains the hashes of the
 * pages, and no identity. Same format as that of Go's linker (test/cluster/release/ad-hoc-signature.test.ts compares them).
 */
import { createHash } from 'node:crypto'

const MAGIC_64 = 0xfeedfacf
const HEADER_SIZE = 32
const LC_SEGMENT_64 = 0x19
const LC_CODE_SIGNATURE = 0x1d
const PAGE_SIZE = 4096
/** Segments are aligned to the pages of arm64. */
const SEGMENT_PAGE_SIZE = 0x4000
const HASH_SIZE = 32
const SUPER_BLOB_SIZE = 20
const CODE_DIRECTORY_SIZE = 88
/** CS_ADHOC, CS_LINKER_SIGNED. */
const FLAGS = 0x20002

const align = (value: number, size: number): number => Math.ceil(value / size) * size

/** Returns the segments by name, as the offsets of their load commands, and the end of all load commands. */
function loadCommands(file: Buffer): { segments: Map<string, number>; end: number } {
  if (file.readUInt32LE(0) !== MAGIC_64) throw new Error('expected a 64-bit Mach-O executable')
  const segments = new Map<string, number>()
  let at = HEADER_SIZE
  for (let left = file.readUInt32LE(16); left > 0; left--) {
    const command = file.readUInt32LE(at)
    if (command === LC_CODE_SIGNATURE) throw new Error('the executable has a signature already')
    if (command === LC_SEGMENT_64) {
      segments.set(file.toString('latin1', at + 8, at + 24).replace(/\0.*/s, ''), at)
    }
    at += file.readUInt32LE(at + 4)
  }
  return { segments, end: at }
}

/** Returns the signed executable. */
export function signAdHoc(unsigned: Buffer, identifier: string): Buffer {
  const codeSize = align(unsigned.length, 16)
  const hashOffset = CODE_DIRECTORY_SIZE + identifier.length + 1
  const pageCount = Math.ceil(codeSize / PAGE_SIZE)
  const directorySize = hashOffset + pageCount * HASH_SIZE
  const signatureSize = SUPER_BLOB_SIZE + directorySize
  const file = Buffer.alloc(codeSize + signatureSize)
  unsigned.copy(file)

  const { segments, end } = loadCommands(file)
  const [text, linkEdit] = ['__TEXT', '__LINKEDIT'].map((name) => segments.get(name))
  if (text === undefined || linkEdit === undefined) throw new Error('expected __TEXT, __LINKEDIT')
  if (file.subarray(end, end + 16).some((byte) => byte !== 0)) {
    throw new Error('no space for another load command')
  }
  file.writeUInt32LE(file.readUInt32LE(16) + 1, 16)
  file.writeUInt32LE(file.readUInt32LE(20) + 16, 20)
  for (const [i, value] of [LC_CODE_SIGNATURE, 16, codeSize, signatureSize].entries()) {
    file.writeUInt32LE(value, end + 4 * i)
  }
  const linkEditSize = BigInt(file.length) - file.readBigUInt64LE(linkEdit + 40)
  if (file.readBigUInt64LE(linkEdit + 32) < linkEditSize) {
    const memorySize = align(Number(linkEditSize), SEGMENT_PAGE_SIZE)
    file.writeBigUInt64LE(BigInt(memorySize), linkEdit + 32)
  }
  file.writeBigUInt64LE(linkEditSize, linkEdit + 48)

  // Numbers of the signature are big-endian. One blob: the code directory.
  const superBlob = [0xfade0cc0, signatureSize, 1, 0, SUPER_BLOB_SIZE]
  const version = 0x20400
  const directory = [0xfade0c02, directorySize, version, FLAGS, hashOffset, CODE_DIRECTORY_SIZE]
  // No special slots; SHA-256 with pages of 2^12 bytes.
  const hashes = [0, pageCount, codeSize, (HASH_SIZE << 24) | (2 << 16) | 12]
  let at = codeSize
  for (const value of [...superBlob, ...directory, ...hashes]) at = file.writeUInt32BE(value, at)
  at = codeSize + SUPER_BLOB_SIZE + 64
  file.writeBigUInt64BE(file.readBigUInt64LE(text + 40), at)
  file.writeBigUInt64BE(file.readBigUInt64LE(text + 48), at + 8)
  // CS_EXECSEG_MAIN_BINARY.
  file.writeBigUInt64BE(1n, at + 16)
  at += 24
  at += file.write(`${identifier}\0`, at, 'latin1')
  for (let page = 0; page < pageCount; page++) {
    const bytes = file.subarray(page * PAGE_SIZE, Math.min((page + 1) * PAGE_SIZE, codeSize))
    at += createHash('sha256').update(bytes).digest().copy(file, at)
  }
  return file
}
