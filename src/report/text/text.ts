/**
 * Text of a report for terminals: blocks of styled spans, rendered with the colors that the caller chooses.
 */
import { withSymptom } from './symptom.ts'
import type { Symptom } from './symptom.ts'

/** The worst one is last. */
export const STATUSES = ['ok', 'unknown', 'warning', 'error'] as const
export type CheckStatus = (typeof STATUSES)[number]

export type TextStyle = 'ok' | 'warning' | 'error' | 'dim'

export type Span = string | { readonly style: TextStyle; readonly text: string }

/** One line of a check list: status, name, finding. */
export interface CheckLine extends Symptom {
  readonly status: CheckStatus
  readonly name: string
  readonly text: string
  /** Printed below, one per line. */
  readonly details?: readonly string[] | undefined
}

export type Block =
  | { readonly kind: 'heading'; readonly text: string }
  | { readonly kind: 'paragraph'; readonly spans: readonly Span[] }
  | {
      readonly kind: 'table'
      readonly head: readonly string[]
      readonly rows: readonly (readonly Span[])[]
    }
  | { readonly kind: 'checkList'; readonly lines: readonly CheckLine[] }
  | { readonly kind: 'code'; readonly lines: readonly string[] }

/** `false` is left out, so that a block can have a condition: `rows.length > 0 && table(…)`. */
export type StyledText = readonly (Block | false)[]

export const heading = (text: string): Block => ({ kind: 'heading', text })
export const paragraph = (...spans: readonly Span[]): Block => ({ kind: 'paragraph', spans })
export const checkList = (lines: readonly CheckLine[]): Block => ({ kind: 'checkList', lines })
/** Lines to copy, which are never wrapped. */
export const code = (lines: readonly string[]): Block => ({ kind: 'code', lines })
/** A table without titles has no head line. */
export const table = (head: readonly string[], rows: readonly (readonly Span[])[]): Block => ({
  kind: 'table',
  head,
  rows,
})

/** Adds the escape codes of a style. `strong`: headings and table heads. */
export type ApplyStyle = (style: TextStyle | 'strong', text: string) => string

const NO_STYLE: ApplyStyle = (_, text) => text

/**
 * Renders blocks with an empty line between them, except after a heading. Wraps paragraphs and check lists to
 * `width` characters; tables are not wrapped, as in kubectl.
 */
export function renderText(text: StyledText, applyStyle = NO_STYLE, width = Infinity): string {
  const blocks = text.filter((block) => block !== false)
  return blocks
    .flatMap((block, i) => {
      const separated = i > 0 && blocks[i - 1]?.kind !== 'heading'
      return [...(separated ? [''] : []), ...renderBlock(block, applyStyle, width)]
    })
    .map((line) => `${line}\n`)
    .join('')
}

function renderBlock(block: Block, applyStyle: ApplyStyle, width: number): string[] {
  switch (block.kind) {
    case 'heading':
      return [applyStyle('strong', replaceControlCharacters(block.text))]
    case 'paragraph':
      return renderParagraph(block.spans, applyStyle, width)
    case 'code':
      return block.lines.map(replaceControlCharacters)
    case 'table':
      return renderTable(block, applyStyle)
    case 'checkList':
      return renderCheckList(block.lines, applyStyle, width)
  }
}

/** Wraps the paragraph as a whole, since a line can end within any span. */
function renderParagraph(spans: readonly Span[], applyStyle: ApplyStyle, width: number): string[] {
  const texts = spans.map(textOf)
  let rest = wrap(texts.join(''), width).join('\n')
  const styled = spans.map((span, i) => {
    const { length } = texts[i] ?? ''
    const part = rest.slice(0, length)
    rest = rest.slice(length)
    if (typeof span === 'string') return part
    const lines = part.split('\n').map((line) => applyStyle(span.style, line))
    return lines.join('\n')
  })
  return styled.join('').split('\n')
}

function renderTable(
  { head, rows }: Block & { readonly kind: 'table' },
  applyStyle: ApplyStyle,
): string[] {
  const textLength = (span: Span = '') => textOf(span).length
  const widths = head.map((title, i) =>
    Math.max(title.length, ...rows.map((row) => textLength(row[i]))),
  )
  const renderRow = (row: readonly Span[], render: (span: Span) => string) =>
    head
      .map((_, i) => {
        const padding = i === head.length - 1 ? 0 : (widths[i] ?? 0) - textLength(row[i]) + 3
        return `${render(row[i] ?? '')}${' '.repeat(padding)}`
      })
      .join('')
      .trimEnd()
  const hasHead = head.some((title) => title !== '')
  return [
    ...(hasHead ? [renderRow(head, (title) => applyStyle('strong', textOf(title)))] : []),
    ...rows.map((row) => renderRow(row, (span) => renderSpan(span, applyStyle))),
  ]
}

const STATUS_LABELS: Readonly<
  Record<CheckStatus, { readonly style: TextStyle; readonly text: string }>
> = {
  ok: { style: 'ok', text: 'ok' },
  warning: { style: 'warning', text: 'warn' },
  error: { style: 'error', text: 'ERROR' },
  unknown: { style: 'dim', text: '?' },
}

/** On a narrow terminal the text column is at least this wide, and lines are longer than the terminal. */
const MIN_TEXT_WIDTH = 20

function renderCheckList(
  lines: readonly CheckLine[],
  applyStyle: ApplyStyle,
  width: number,
): string[] {
  const labelWidth = Math.max(...Object.values(STATUS_LABELS).map(({ text }) => text.length)) + 2
  const nameWidth = Math.max(...lines.map(({ name }) => textOf(name).length)) + 2
  const indent = ' '.repeat(labelWidth + nameWidth)
  const textWidth = Math.max(width - indent.length, MIN_TEXT_WIDTH)
  return lines.flatMap(({ status, name, text, symptom, details = [] }) => {
    const label = STATUS_LABELS[status]
    const labelCell = `${renderSpan(label, applyStyle)}${' '.repeat(labelWidth - label.text.length)}`
    const [first = '', ...more] = wrap(textOf(withSymptom(text, symptom)), textWidth)
    const detailLines = details.flatMap((detail) => wrap(textOf(detail), textWidth))
    return [
      `${labelCell}${textOf(name).padEnd(nameWidth)}${first}`.trimEnd(),
      ...more.map((line) => `${indent}${line}`),
      ...detailLines.map((line) => `${indent}${applyStyle('dim', line)}`),
    ]
  })
}

/** Breaks a text at spaces into lines of at most `width` characters. A longer word gets its own line. */
export function wrap(text: string, width: number): string[] {
  const lines: string[] = []
  let rest = text
  while (rest.length > width) {
    const lastSpace = rest.lastIndexOf(' ', width)
    const end = lastSpace > 0 ? lastSpace : rest.indexOf(' ', Math.max(width, 1))
    if (end < 0) break
    lines.push(rest.slice(0, end))
    rest = rest.slice(end + 1)
  }
  return [...lines, rest]
}

const renderSpan = (span: Span, applyStyle: ApplyStyle): string =>
  typeof span === 'string' ? textOf(span) : applyStyle(span.style, textOf(span))

const textOf = (span: Span): string =>
  replaceControlCharacters(typeof span === 'string' ? span : span.text)

/** Texts from API objects must not move the cursor or add lines. */
export const replaceControlCharacters = (text: string): string =>
  text.replaceAll(/[\u0000-\u001f\u007f-\u009f\u2028-\u202e\u2066-\u2069]+/g, ' ')
