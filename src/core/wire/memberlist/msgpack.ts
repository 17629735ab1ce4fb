/**
 * Codec for the msgpack dialect of hashicorp's go-msgpack: the old specification, in which strings
 * and bytes are one family. A struct is a map of its field names in ascending order. Decoding
 * accepts every form of a value, encoding uses the legacy forms.
 */
import { compareText } from '../../compare.ts'
import type { Decoded } from '../../decoded.ts'
import { decoded, drop } from '../../decoded.ts'
import { EMPTY, readBigEndian } from '../bytes.ts'
import { decodeUtf8 } from '../utf8.ts'
import { MsgpackWriter } from './msgpack-writer.ts'
import type { Value } from './msgpack-writer.ts'

/** `int` is Go's signed int; `?` marks fields that are omitted when zero. */
export type FieldKind = 'str' | 'bytes' | 'u8' | 'u16' | 'u32' | 'int' | 'bool'
/** Keys are Go's field names with a lower-case first letter. */
export type Schema = Readonly<Record<string, FieldKind | `${FieldKind}?`>>

type ValueOf<K> = K extends 'str' | 'str?'
  ? string
  : K extends 'bytes' | 'bytes?'
    ? Uint8Array
    : K extends 'bool' | 'bool?'
      ? boolean
      : number
export type Struct<S extends Schema> = { readonly [K in keyof S]: ValueOf<S[K]> }

export type MsgpackDropReason = 'truncated' | 'msgpackType' | 'msgpackRange' | 'notUtf8'

const MAX_INT = { u8: 0xff, u16: 0xffff, u32: 0xffffffff, int: 0x7fffffff }

const writer = new MsgpackWriter()

const kindOf = (field: string): FieldKind => field.replace('?', '') as FieldKind
const zeroOf = (kind: FieldKind): Value =>
  kind === 'str' ? '' : kind === 'bytes' ? EMPTY : kind === 'bool' ? false : 0

export interface Codec<S extends Schema> {
  /** `type`: a byte before the struct. */
  encode(value: Struct<S>, type?: number): Uint8Array
  /** Decodes the struct at `at`; `end` is the offset after it. */
  decode(
    bytes: Uint8Array,
    at: number,
  ): Decoded<{ value: Struct<S>; end: number }, MsgpackDropReason>
}

export function codec<const S extends Schema>(schema: S): Codec<S> {
  const fields = Object.entries(schema)
    .map(([key, field]) => {
      const wire = key.charAt(0).toUpperCase() + key.slice(1)
      writer.clear()
      writer.value(wire)
      const name = writer.toBytes()
      return { key, wire, name, kind: kindOf(field), optional: field.endsWith('?') }
    })
    .sort((a, b) => compareText(a.wire, b.wire))
  const byWire = new Map(fields.map((field) => [field.wire, field]))
  const zeros = Object.fromEntries(fields.map(({ key, kind }) => [key, zeroOf(kind)]))
  return {
    encode(struct, type) {
      const values = struct as Readonly<Record<string, Value>>
      writer.clear()
      if (type !== undefined) writer.byte(type)
      writer.byte(0x80)
      let count = 0
      for (const { key, name, kind, optional } of fields) {
        const value = values[key] ?? zeroOf(kind)
        if (optional && isZero(value)) continue
        count++
        writer.bytes(name)
        writer.value(value, kind === 'int')
      }
      const bytes = writer.toBytes()
      bytes[type === undefined ? 0 : 1] = 0x80 | count
      return bytes
    },
    decode(bytes, at) {
      const reader = new Reader(bytes, at)
      const values = { ...zeros }
      const count = reader.mapLength()
      // Every pair takes at least two bytes, so a forged count ends with the bytes.
      for (let i = 0; i < count && !reader.failed; i++) {
        // Comparing bytes is faster than making a string. Names can have other forms, too.
        const field = fields.find(({ name }) => reader.accept(name)) ?? byWire.get(reader.text())
        if (reader.failed) break
        if (field) values[field.key] = reader.value(field.kind)
        else reader.skip()
      }
      if (reader.failed) return drop(reader.failed)
      return decoded({ value: values as Struct<S>, end: reader.at })
    },
  }
}

const isZero = (value: Value): boolean =>
  value instanceof Uint8Array ? value.length === 0 : !value

/** `unused`: types that no schema has, such as floats. */
type Form = 'integer' | 'boolean' | 'raw' | 'array' | 'map' | 'unused'

/** Forms from a first byte on, each with the sizes of the numbers or lengths that follow. */
const SIZED = [
  [0xc0, 'unused', [0]],
  [0xc4, 'raw', [1, 2, 4]],
  [0xca, 'unused', [4, 8]],
  [0xcc, 'integer', [1, 2, 4, 8]],
  [0xd0, 'integer', [1, 2, 4, 8]],
  [0xd4, 'unused', [2, 3, 5, 9, 17]],
  [0xd9, 'raw', [1, 2, 4]],
  [0xdc, 'array', [2, 4]],
  [0xde, 'map', [2, 4]],
] as const
const isSigned = (lead: number): boolean => lead >> 2 === 0xd0 >> 2

/** Returns the form by the first byte, which can contain the number or length itself. */
function formOf(lead: number): { form?: Form; value?: number; size?: number } {
  if (lead < 0x80) return { form: 'integer', value: lead }
  if (lead < 0x90) return { form: 'map', value: lead & 0x0f }
  if (lead < 0xa0) return { form: 'array', value: lead & 0x0f }
  if (lead < 0xc0) return { form: 'raw', value: lead & 0x1f }
  if (lead === 0xc2 || lead === 0xc3) return { form: 'boolean', value: lead & 1 }
  if (lead >= 0xe0) return { form: 'integer', value: lead - 0x100 }
  const [from, form, sizes] = SIZED.findLast(([from]) => from <= lead) ?? SIZED[0]
  const size = sizes[lead - from]
  return size === undefined ? {} : { form, size }
}
const FORMS = Array.from({ length: 256 }, (_, lead) => formOf(lead))

/** Never throws: `failed` keeps the first failure, and values read after it are meaningless. */
class Reader {
  readonly #bytes: Uint8Array
  at: number
  failed: MsgpackDropReason | undefined
  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes
    this.at = at
  }

  mapLength(): number {
    return this.#read('map')
  }

  /** Skips these bytes if they are next. */
  accept(expected: Uint8Array): boolean {
    for (let i = 0; i < expected.length; i++) {
      if (this.#bytes[this.at + i] !== expected[i]) return false
    }
    this.at += expected.length
    return true
  }

  text(): string {
    const length = this.#read('raw')
    if (!this.#advance(length)) return ''
    const text = decodeUtf8(this.#bytes.subarray(this.at - length, this.at))
    if (text === undefined) this.#fail('notUtf8')
    return text ?? ''
  }

  value(kind: FieldKind): Value {
    if (this.#bytes[this.at] === 0xc0) {
      this.at++
      return zeroOf(kind)
    }
    if (kind === 'str') return this.text()
    if (kind === 'bytes') return this.#copyRaw()
    if (kind === 'bool') return this.#read('boolean') === 1
    const number = this.#read('integer')
    if (number < 0 || number > MAX_INT[kind]) this.#fail('msgpackRange')
    return number
  }

  /** Skips one value of any type. Not recursive: values can be nested deeply. */
  skip(): void {
    for (let pending = 1; pending > 0 && !this.failed; pending--) {
      const { form } = FORMS[this.#bytes[this.at] ?? 0] ?? {}
      const value = this.#read(form)
      if (form === 'raw') this.#advance(value)
      else if (form === 'array') pending += value
      else if (form === 'map') pending += 2 * value
    }
  }

  /** A copy does not keep the whole datagram in memory. */
  #copyRaw(): Uint8Array {
    const length = this.#read('raw')
    if (!this.#advance(length)) return EMPTY
    const copy = new Uint8Array(length)
    for (let i = 0; i < length; i++) copy[i] = this.#bytes[this.at - length + i] ?? 0
    return copy
  }

  /** Reads a number, or the length of what follows. */
  #read(expected: Form | undefined): number {
    const lead = this.#number(1)
    const { form, value = 0, size = 0 } = FORMS[lead] ?? {}
    if (!form || form !== expected) this.#fail('msgpackType')
    if (size === 0 || this.failed) return value
    const number = this.#number(size)
    const half = 2 ** (8 * size - 1)
    return isSigned(lead) && number >= half ? number - 2 * half : number
  }

  #number(size: number): number {
    return this.#advance(size) ? readBigEndian(this.#bytes, this.at - size, size) : 0
  }

  /** Returns false if the bytes are missing. */
  #advance(length: number): boolean {
    if (this.at + length > this.#bytes.length) this.#fail('truncated')
    if (!this.failed) this.at += length
    return !this.failed
  }

  #fail(reason: MsgpackDropReason): void {
    this.failed ??= reason
  }
}
