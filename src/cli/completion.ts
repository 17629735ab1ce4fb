/**
 * Shell completion: determines what can follow on the command line, and the scripts that call the plugin for
 * it.
 */
import { splitArguments } from './arguments.ts'
import { FLAG_NAMES, flagSpec, flagsOf } from './flags.ts'
import type { Choices, FlagName, NameKind } from './flags.ts'

/** Possible values of the next word, or their kind. */
export type NextWord = readonly Completion[] | NameKind | 'file'

export interface Completion {
  readonly value: string
  readonly description?: string
}

export interface CompletableCommand {
  readonly name: string
  readonly summary: string
  /** Values of the operand; absent: the command has none. */
  readonly operand?: Choices
}

/** `words`: the command line; the last word is the one to complete, and can be ''. */
export function findNextWord(
  words: readonly string[],
  commands: readonly CompletableCommand[],
): NextWord {
  const typed = words.at(-1) ?? ''
  const previous = words.slice(0, -1)
  const flag = findValueFlag(previous.at(-1))
  if (flag) return toNextWord(flagSpec(flag).choices)
  const { positionals } = splitArguments(previous)
  const command = commands.find(({ name }) => name === positionals[0])
  if (typed.startsWith('-')) {
    return flagsOf(command?.name).map((name) => ({
      value: `--${name}`,
      description: flagSpec(name).summary,
    }))
  }
  if (positionals.length === 0) {
    return commands.map(({ name, summary }) => ({ value: name, description: summary }))
  }
  return toNextWord(positionals.length === 1 ? command?.operand : [])
}

const toNextWord = (choices: Choices = []): NextWord =>
  typeof choices === 'string' ? choices : choices.map((value) => ({ value }))

/** Returns the flag if its value is the next word. */
export const findValueFlag = (word = ''): FlagName | undefined =>
  FLAG_NAMES.filter((name) => flagSpec(name).value !== undefined).find(
    (name) => word === `--${name}` || word === `-${flagSpec(name).short ?? '-'}`,
  )

/**
 * Formats the response of cobra's `__complete`: one value per line, then a directive (4: no files, 0: files).
 */
export function formatCompletions(typed: string, found: readonly Completion[] | 'file'): string {
  if (found === 'file') return ':0\n'
  const lines = found
    .filter(({ value }) => value.startsWith(typed))
    .map(({ value, description }) =>
      description === undefined ? value : `${value}\t${description}`,
    )
  return [...lines, ':4', ''].join('\n')
}

/** `kubectl`: the executable kubectl_complete-bellwether, which kubectl calls. */
export const SHELLS = ['bash', 'zsh', 'fish', 'kubectl'] as const
export type Shell = (typeof SHELLS)[number]

export const SCRIPTS: Readonly<Record<Shell, string>> = {
  bash: `# Completion of kubectl-bellwether: source <(kubectl bellwether completion bash)
_kubectl_bellwether() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do
    [[ $line == :* ]] || COMPREPLY+=("\${line%%$'\\t'*}")
  done < <(kubectl-bellwether __complete "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _kubectl_bellwether kubectl-bellwether
`,
  zsh: `#compdef kubectl-bellwether
# Completion of kubectl-bellwether: source <(kubectl bellwether completion zsh)
_kubectl_bellwether() {
  local -a lines
  lines=("\${(@f)$(kubectl-bellwether __complete "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  lines=("\${(@)lines:#:*}")
  compadd -- "\${(@)lines%%$'\\t'*}"
}
compdef _kubectl_bellwether kubectl-bellwether
`,
  fish: `# Completion of kubectl-bellwether: kubectl bellwether completion fish | source
function __kubectl_bellwether_complete
  set -l words (commandline -opc) (commandline -ct)
  kubectl-bellwether __complete $words[2..-1] 2>/dev/null | string match -v ':*'
end
complete -c kubectl-bellwether -f -a '(__kubectl_bellwether_complete)'
`,
  kubectl: `#!/bin/sh
# Completion of "kubectl bellwether": kubectl runs this file. It must be executable and in the PATH.
exec kubectl-bellwether __complete "$@"
`,
}
