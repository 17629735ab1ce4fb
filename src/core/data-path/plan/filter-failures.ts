/** Which failed requests to the connection filter are a problem, and their text for users. */
import { formatAdvice } from '../../reasons/advice.ts'

/** The container starts after that of the speaker, and can restart. Its rules stay in the kernel meanwhile. */
const START_MS = 60_000
const NOT_RUNNING: readonly unknown[] = ['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE']
const DENIED: readonly unknown[] = ['EACCES', 'EPERM']

const codeOf = (error: unknown): unknown =>
  error instanceof Error && 'code' in error ? error.code : undefined

/** Takes an error of the socket between speaker and connection filter. */
export function describeSocketError(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error)
  if (!DENIED.includes(codeOf(error))) return text
  const remedy = 'allow UNIX sockets in the security profile of the pod, such as that of AppArmor'
  return formatAdvice({ text, remedy })
}

export class FilterFailures {
  #failingSince: number | undefined

  /** Returns the problem; undefined: the container may be starting. `startedAt`: of the request, which may have hung. */
  recordFailure(error: unknown, startedAt: number, now: number): string | undefined {
    this.#failingSince ??= startedAt
    if (NOT_RUNNING.includes(codeOf(error)) && now - this.#failingSince < START_MS) return undefined
    return `its container does not work: ${describeSocketError(error)}`
  }

  recordSuccess(): void {
    this.#failingSince = undefined
  }
}
