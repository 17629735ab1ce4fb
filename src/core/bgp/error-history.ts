/**
 * Errors of a session since it was last established. After an error, routers often close new connections without a
 * message. This symptom must not replace the cause, and an old cause must not hide a new error.
 */

/** `session`: an established session has ended. `notification`: a NOTIFICATION has ended an attempt. */
export type ErrorKind = 'session' | 'notification' | 'symptom'

/** The last error of each kind. */
export type ErrorHistory = Readonly<Partial<Record<ErrorKind, string>>>

export function addError(history: ErrorHistory, kind: ErrorKind, error: string): ErrorHistory {
  const { symptom: _, ...causes } = history
  return { ...causes, [kind]: error }
}

/** Returns the errors in one line, the oldest first. */
export const describeErrors = ({ session, notification, symptom }: ErrorHistory): string =>
  [...new Set([session, notification, symptom])].filter((it) => it !== undefined).join('; then: ')
