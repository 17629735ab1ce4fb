/**
 * Lets all tabs share one stream, because a browser opens only six connections to a server. The
 * tab with the lock reads the stream, and passes its messages on.
 */
import { readStream } from './read-stream.ts'
import type { StreamMessage } from './read-stream.ts'

/** Of the lock, and of the channel. */
const NAME = 'reports'

/** The first report follows at once. Ends with `signal`. */
export function shareStream(receive: (message: StreamMessage) => void, signal: AbortSignal): void {
  // Browsers offer locks only to HTTPS and localhost.
  if (!isSecureContext) return void readStream(receive, signal)
  const channel = new BroadcastChannel(NAME)
  channel.onmessage = ({ data }: MessageEvent<StreamMessage>) => receive(data)
  signal.addEventListener('abort', () => channel.close())
  const publish = (message: StreamMessage) => {
    if (signal.aborted) return
    channel.postMessage(message)
    receive(message)
  }
  const request = (options: LockOptions) => {
    const stolen = new AbortController()
    const read = () => readStream(publish, AbortSignal.any([signal, stolen.signal]))
    navigator.locks.request(NAME, options, read).catch((error: unknown) => {
      stolen.abort()
      if (signal.aborted) return
      // Another tab has stolen the lock, or the settings of the browser forbid locks.
      if ((error as DOMException).name === 'AbortError') request({ signal })
      else void readStream(receive, signal)
    })
  }
  // This tab needs a report, and only a new stream begins with one.
  request({ steal: true })
}
