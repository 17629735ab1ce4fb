/** Messages of events. They quote annotations, which users of a namespace can fill with 256 KiB of anything. */
import { formatIp } from './net/ip.ts'
import type { Ip } from './net/ip.ts'

/** Limit of the API for the note of an event (pkg/apis/core/validation/events.go, NoteLengthLimit). */
export const MAX_MESSAGE_LENGTH = 1024
/** Maximum length of most names in Kubernetes (RFC 1123 subdomain). */
export const MAX_QUOTED_LENGTH = 253

/** Cuts a long message, and replaces characters that control a terminal or the direction of text. */
export const limitMessage = (message: string): string =>
  cut(message, MAX_MESSAGE_LENGTH).replace(/[\p{Cc}\p{Bidi_Control}]+/gu, ' ')

/** Quotes what a user wrote. A quote within it is escaped, so that the rest cannot pass for our words. */
export const quote = (text: string): string =>
  `"${cut(text, MAX_QUOTED_LENGTH).replace(/["\\]/g, '\\$&')}"`

export const quoteIps = (ips: readonly Ip[]): string => JSON.stringify(ips.map(formatIp))

export const cut = (text: string, maxLength: number): string =>
  text.length <= maxLength ? text : `${text.slice(0, maxLength - 1)}…`
