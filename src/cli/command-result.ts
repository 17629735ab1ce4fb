/** Input and result of a command. */
import type { StyledText } from '../report/text/text.ts'
import type { Options } from './arguments.ts'
import type { EXIT_OK, EXIT_PROBLEM } from './exit-codes.ts'

export interface CommandResult {
  /** Printed by `-o json` and `-o yaml`. */
  readonly data: object
  readonly text: StyledText
  /** Printed as it is, unless the output is JSON. */
  readonly document?: string
  readonly exitCode: typeof EXIT_OK | typeof EXIT_PROBLEM
}

export interface CommandInput {
  /** '' if there is none. */
  readonly operand: string
  readonly options: Options
  /** Shows a temporary line on a terminal. */
  readonly reportProgress: (line: string) => void
  /** Asks the user to act, on stderr. */
  readonly prompt: (line: string) => void
}
