/** Log of the measured programs. */
import { logTo } from '../../../src/ports/log.ts'

/** Formats each line as the programs do, and prints errors. */
export const log = logTo((level, event, fields) => {
  if (level === 'debug') return
  const line = JSON.stringify({ level, event, ...fields })
  if (level === 'error') console.error(line.slice(0, 500))
})
