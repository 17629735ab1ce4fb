/** URL of the path of a Service: `#/services/NAMESPACE/NAME`. Plain links open it, so the browser keeps the history. */
import { useLayoutEffect, useState } from 'preact/hooks'

const PREFIX = '#/services/'

/** `key`: `namespace/name`. */
export const linkTo = (key: string): string => PREFIX + key

/** People and chat programs add a slash to a link, or encode the one in it. */
function readKey(): string | undefined {
  if (!location.hash.startsWith(PREFIX)) return undefined
  const key = location.hash.slice(PREFIX.length).replace(/%2f/gi, '/')
  return key.replace(/\/*(\?.*)?$/, '') || undefined
}

/** State of an entry in the history of the browser. */
interface Entry {
  /** Steps back to the page without a path. Undefined: the tab began with a link to a path. */
  readonly depth: number | undefined
}

/** Returns the Service in the URL, and a function that closes its path, so that Back does not open it again. */
export function useOpenService(): readonly [string | undefined, () => void] {
  const [key, setKey] = useState(readKey)
  useLayoutEffect(() => {
    let depth: Entry['depth']
    const update = () => {
      const next = readKey() === undefined ? 0 : depth === undefined ? undefined : depth + 1
      if (history.state === null) history.replaceState({ depth: next } satisfies Entry, '')
      depth = (history.state as Entry).depth
      setKey(readKey())
    }
    update()
    // `hashchange` comes later, and can skip an entry.
    addEventListener('popstate', update)
    return () => removeEventListener('popstate', update)
  }, [])
  const close = () => {
    const { depth } = (history.state ?? {}) as Partial<Entry>
    setKey(undefined)
    if (depth) return history.go(-depth)
    // An empty hash would scroll to the top.
    history.replaceState(null, '', location.pathname + location.search)
    dispatchEvent(new PopStateEvent('popstate'))
  }
  return [key, close]
}
