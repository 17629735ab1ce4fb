/** Nodes of the segment, each with the Services that it announces. A Service that moves is animated. */
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import { countOf } from '../core/format-list.ts'
import { compare, countServices, hasFailed } from './model.ts'
import type { Row, Speaker } from './model.ts'
import { Features, ServiceLink } from './service-link.tsx'

/** A card with more Services shows only the newest ones, and the number of the others. */
const MAX_SERVICES = 12
const NEWEST_SERVICES = 4
const MAX_CARDS = 60
const ANIMATION_MS = 900
const MAX_ANIMATIONS = 40

interface Card {
  readonly name: string
  readonly speaker: Speaker | undefined
  readonly rows: readonly Row[]
}

interface Props {
  readonly speakers: readonly Speaker[]
  readonly rows: readonly Row[]
  readonly found: readonly Row[]
  readonly showInTable: (query: string) => void
}

export function Segment({ speakers, rows, found, showInTable }: Props) {
  const cards = useMemo(() => toCards(speakers, rows), [speakers, rows])
  const list = useRef<HTMLUListElement>(null)
  const highlighted = found.length < rows.length ? new Set(found) : undefined
  useMoveAnimation(list, cards)
  return (
    <section id="segment" aria-labelledby="segment-title">
      <h2 id="segment-title" tabIndex={-1}>
        Nodes
      </h2>
      <p class="sub">
        {countOf(speakers.length, 'node')},{' '}
        {countServices(rows.filter(({ owner, bgp }) => owner || bgp))} of{' '}
        {countOf(countServices(rows), 'Service')} announced
      </p>
      <ul class="wire" ref={list}>
        {cards.slice(0, MAX_CARDS).map((card) => (
          <li key={card.name} class={`card ${toneOf(card)}`} data-node={card.name}>
            <h3>{card.name}</h3>
            <p class="state">
              <span class="dot" aria-hidden="true" /> {describeState(card)}
            </p>
            <button
              class="count"
              type="button"
              onClick={() => showInTable(`node:${card.name}`)}
              aria-label={`${countOf(card.rows.length, 'Service')} on ${card.name}: show in the table`}
            >
              {countOf(card.rows.length, 'Service')}
            </button>
            <ul class="chips" aria-label={`Services on ${card.name}`}>
              {selectRows(card.rows, highlighted).map((row) => (
                <li
                  key={row.id}
                  data-key={row.id}
                  class={highlighted ? (highlighted.has(row) ? 'lit' : 'dim') : ''}
                >
                  <ServiceLink service={row.key} title={row.addresses.join(', ')} />
                  {row.addressCount === undefined && <Features row={row} />}
                </li>
              ))}
              {card.rows.length > MAX_SERVICES && (
                <li class="more">and {card.rows.length - NEWEST_SERVICES} more</li>
              )}
            </ul>
          </li>
        ))}
      </ul>
      {cards.length > MAX_CARDS && <p class="sub">and {cards.length - MAX_CARDS} more nodes</p>}
    </section>
  )
}

function toCards(speakers: readonly Speaker[], rows: readonly Row[]): Card[] {
  const byName = new Map(speakers.map((it) => [it.node, it]))
  // Only the table shows a Service that is announced by BGP alone, or not at all.
  const onCards = rows.filter(({ owner }) => owner)
  const rowsByNode = Map.groupBy(onCards, ({ owner }) => owner?.node ?? '')
  const names = new Set([...byName.keys(), ...rowsByNode.keys()])
  return [...names].sort(compare).map((name) => ({
    name,
    speaker: byName.get(name),
    rows: rowsByNode.get(name) ?? [],
  }))
}

/** Returns the rows of a card: highlighted ones first, then the newest, in the order of the table. */
function selectRows(
  rows: readonly Row[],
  highlighted: ReadonlySet<Row> | undefined,
): readonly Row[] {
  if (rows.length <= MAX_SERVICES) return rows
  const rank = (row: Row) => `${highlighted?.has(row) ? 1 : 0} ${row.owner?.since ?? ''}`
  const sorted = [...rows].sort((a, b) => (rank(a) < rank(b) ? 1 : -1))
  const selected = new Set(sorted.slice(0, NEWEST_SERVICES))
  return rows.filter((row) => selected.has(row))
}

function toneOf({ speaker }: Card): string {
  if (!speaker || hasFailed(speaker)) return 'bad'
  return speaker.state === 'healthy' && !speaker.excluded ? 'good' : 'off'
}

function describeState({ speaker }: Card): string {
  if (!speaker) return 'not a node of this cluster'
  const { nodeReady, state, speaker: text, excluded, drained } = speaker
  if (!nodeReady) return 'node not ready'
  if (hasFailed(speaker)) return text
  if (excluded) return drained ? 'drained' : 'excluded by label'
  if (state === 'noSpeaker') return 'no speaker'
  return state === 'starting' || state === 'speakerDown' ? 'speaker not ready' : text
}

interface ChipPosition {
  readonly card: string
  /** Relative to the page, not to the window. */
  readonly x: number
  readonly y: number
}

/** Animates each Service that is on another card than before. */
function useMoveAnimation(
  list: { readonly current: HTMLUListElement | null },
  cards: readonly Card[],
): void {
  const previous = useRef<ReadonlyMap<string, ChipPosition>>(new Map())
  useLayoutEffect(() => {
    const positions = new Map<string, ChipPosition>()
    const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)').matches
    let remaining = reducedMotion || document.hidden ? 0 : MAX_ANIMATIONS
    for (const element of list.current?.children ?? []) {
      const card = (element as HTMLElement).dataset['node'] ?? ''
      for (const chip of element.querySelectorAll<HTMLElement>('[data-key]')) {
        const key = chip.dataset['key'] ?? ''
        const box = chip.getBoundingClientRect()
        const position = {
          card,
          x: box.x + scrollX,
          y: box.y + scrollY + (list.current?.scrollTop ?? 0),
        }
        positions.set(key, position)
        const old = previous.current.get(key)
        if (!old || old.card === card) continue
        chip.dataset['moved'] = ''
        if (remaining === 0) continue
        remaining--
        const start = `translate(${old.x - position.x}px, ${old.y - position.y}px)`
        const keyframes = [start, 'none'].map((transform) => ({
          transform,
          zIndex: 2,
          position: 'relative',
        }))
        chip.animate(keyframes, { duration: ANIMATION_MS, easing: 'cubic-bezier(.3,.1,.2,1)' })
      }
    }
    previous.current = positions
  }, [cards])
}
