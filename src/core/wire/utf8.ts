/**
 * Strict UTF-8 (RFC 3629) by the platform's codecs, which the library of core's tsconfig does not
 * declare.
 */
import { sameBytes } from './bytes.ts'

const { TextEncoder, TextDecoder } = globalThis as unknown as {
  readonly TextEncoder: new () => { encode(text: string): Uint8Array }
  readonly TextDecoder: new (
    encoding: 'utf-8',
    options: { readonly ignoreBOM: boolean },
  ) => { decode(bytes: Uint8Array): string }
}
const encoder = new TextEncoder()
/** `ignoreBOM` keeps a byte order mark: without it two byte sequences would give the same name. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
/** Replaces each invalid sequence. */
const REPLACEMENT = '\ufffd'

/** Up to this length, a loop is faster than a call of the platform. */
const MAX_SHORT = 64

export function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false
  return true
}

export const encodeUtf8 = (text: string): Uint8Array => encoder.encode(text)

/**
 * Returns undefined for invalid bytes. Not `fatal`: exceptions are slow, and one datagram can hold
 * thousands of invalid names.
 */
export function decodeUtf8(all: Uint8Array, start = 0, end = all.length): string | undefined {
  const ascii = end - start <= MAX_SHORT ? decodeAscii(all, start, end) : undefined
  if (ascii !== undefined) return ascii
  const bytes = all.subarray(start, end)
  const text = decoder.decode(bytes)
  return text.includes(REPLACEMENT) && !sameBytes(encoder.encode(text), bytes) ? undefined : text
}

function decodeAscii(bytes: Uint8Array, start: number, end: number): string | undefined {
  const codes: number[] = []
  for (let at = start; at < end; at++) {
    const code = bytes[at] ?? 0
    if (code > 0x7f) return undefined
    codes.push(code)
  }
  return String.fromCharCode(...codes)
}
