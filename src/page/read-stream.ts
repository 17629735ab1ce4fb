/** Reads the server-sent events of the controller. Not by EventSource, which hides why a request failed. */

const RECONNECT_DELAY_MS = 1000

export type StreamMessage =
  | { readonly kind: 'report'; readonly json: string }
  /** The last report still holds. */
  | { readonly kind: 'heartbeat' }
  /** The controller has no report yet. */
  | { readonly kind: 'starting' }
  /** `hint`: the answer to a refused request. */
  | { readonly kind: 'lost'; readonly hint?: string | undefined }

type Receive = (message: StreamMessage) => void

/** Connects again after each failure, until `signal` aborts. */
export async function readStream(receive: Receive, signal: AbortSignal): Promise<void> {
  for (;;) {
    const hint = await readResponse(receive, signal).catch(() => undefined)
    if (signal.aborted) return
    receive({ kind: 'lost', hint })
    await new Promise((resolve) => setTimeout(resolve, RECONNECT_DELAY_MS))
  }
}

/** Returns the reason if the request is refused. */
async function readResponse(receive: Receive, signal: AbortSignal): Promise<string | undefined> {
  // With the cache, browsers let a request wait for an earlier one with the same URL.
  const response = await fetch('/reports', { signal, cache: 'no-store' })
  if (!response.ok || !response.body) {
    // A proxy answers with HTML.
    const isText = response.headers.get('content-type')?.startsWith('text/plain')
    return (isText && (await response.text()).trim()) || `HTTP status ${response.status}`
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  let hasReport = false
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const events = (rest + chunk.value).split('\n\n')
    rest = events.pop() ?? ''
    for (const event of events) {
      const [, name, json = ''] = /^event: (\w+)\ndata:(.*)/s.exec(event) ?? []
      hasReport ||= name === 'report'
      if (name === 'report') receive({ kind: 'report', json })
      if (name === 'heartbeat') receive({ kind: hasReport ? 'heartbeat' : 'starting' })
    }
  }
  return undefined
}
