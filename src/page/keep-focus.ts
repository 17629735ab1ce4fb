/** Keeps the focus of the keyboard in its section. A browser drops it when a report removes or moves its element. */
import { useLayoutEffect } from 'preact/hooks'

/** Call it in the component that renders the reports. A link that is gone leads to the same link, or to the heading. */
export function useKeptFocus(): void {
  // Read before this render changes the document.
  const focused = document.activeElement as HTMLElement | null
  const region = focused?.closest('section, form')
  useLayoutEffect(() => {
    if (!focused || !region || document.activeElement !== document.body) return
    const href = focused.getAttribute('href')
    const candidates = [
      focused,
      ...[...region.querySelectorAll('a')].filter((it) => it.getAttribute('href') === href),
      region.querySelector<HTMLElement>('h2, input'),
    ]
    // An element that is gone or hidden does not take it.
    for (const it of candidates) {
      if (document.activeElement === document.body) it?.focus({ preventScroll: true })
    }
  })
}
