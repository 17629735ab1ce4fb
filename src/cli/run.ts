/** Runs the plugin once: parses the arguments, runs the command, prints its result. */
import { findClosest } from '../core/closest.ts'
import { replaceControlCharacters } from '../report/text/text.ts'
import type { ApplyStyle } from '../report/text/text.ts'
import { parseArguments } from './arguments.ts'
import { COMMANDS } from './commands.ts'
import type { Command } from './commands.ts'
import { complete } from './complete.ts'
import { CliError, EXIT_BUG, EXIT_OK, EXIT_USAGE } from './exit-codes.ts'
import { formatCommandHelp, formatHelp } from './help.ts'
import { formatOutput } from './output.ts'

export interface Terminal {
  /** stdout: the result. */
  readonly writeOutput: (text: string) => void
  /** stderr: progress and errors. */
  readonly writeError: (text: string) => void
  readonly applyStyle: ApplyStyle
  /** True if stderr is a terminal, on which progress can be overwritten. */
  readonly isTerminal: boolean
  /** Columns of the terminal; undefined if stdout is not one. */
  readonly width?: number | undefined
}

/** Resolves with the exit code. */
export async function runPlugin(argv: readonly string[], terminal: Terminal): Promise<number> {
  try {
    if (argv[0] === '__complete') {
      terminal.writeOutput(await complete(argv.slice(1), COMMANDS))
      return EXIT_OK
    }
    return await runCommand(argv[0] === '--version' ? ['version'] : argv, terminal)
  } catch (error) {
    if (error instanceof CliError) {
      // Messages quote files and objects.
      const lines = error.message.split('\n').map(replaceControlCharacters)
      terminal.writeError(`${lines.join('\n')}\n`)
      return error.exitCode
    }
    const details = error instanceof Error ? error.stack : undefined
    terminal.writeError(`bug in kubectl-bellwether: ${details ?? String(error)}\n`)
    return EXIT_BUG
  }
}

async function runCommand(argv: readonly string[], terminal: Terminal): Promise<number> {
  const { command: name, operands, options, problems: flagProblems } = parseArguments(argv)
  const command = COMMANDS.find((it) => it.name === name)
  const names = COMMANDS.map((it) => it.name)
  const problems = [
    ...(command || name === '' || name === 'help'
      ? []
      : [
          `unknown command "${name}", did you mean ${findClosest(name, names)}? Commands: ${names.join(', ')}`,
        ]),
    ...flagProblems,
  ]
  if (problems.length > 0) {
    const remedy = `see kubectl bellwether ${command ? `${name} ` : ''}--help`
    throw new CliError(EXIT_USAGE, [...problems, remedy].join('\n'))
  }
  if (!command || options.help) {
    terminal.writeOutput(command ? formatCommandHelp(command) : formatHelp(COMMANDS))
    return options.help || name === 'help' ? EXIT_OK : EXIT_USAGE
  }
  checkOperands(command, operands)
  const reportProgress = (line: string) => {
    if (terminal.isTerminal) terminal.writeError(`\r\u001b[K${line}`)
  }
  const prompt = (line: string) => terminal.writeError(`${line}\n`)
  const running = command.run({ operand: operands[0] ?? '', options, reportProgress, prompt })
  if (typeof running === 'string') {
    terminal.writeOutput(running)
    return EXIT_OK
  }
  const result = await running.finally(() => reportProgress(''))
  const { applyStyle, width } = terminal
  terminal.writeOutput(formatOutput(result, options.output, applyStyle, width))
  return result.exitCode
}

function checkOperands(
  { operand, operandOptional = false, usage }: Command,
  operands: readonly string[],
): void {
  const max = operand ? 1 : 0
  const min = operandOptional ? 0 : max
  if (operands.length >= min && operands.length <= max) return
  const actual = operands.length === 0 ? 'no operand' : `"${operands.join(' ')}"`
  throw new CliError(EXIT_USAGE, `usage: kubectl bellwether ${usage}; got ${actual}`)
}
