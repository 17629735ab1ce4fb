/** Runs `nft`, `conntrack` and `iptables`. */
import { spawn } from 'node:child_process'
import { release } from 'node:os'
import { text } from 'node:stream/consumers'
import { describeNftError } from '../core/data-path/nft-errors.ts'

export interface ToolResult {
  /** Null: it did not start, or a signal ended it. */
  readonly code: number | null
  /** Standard output and error; without a code, the cause. */
  readonly output: string
}

/** Never rejects. */
export async function runTool(
  file: string,
  args: readonly string[],
  input = '',
): Promise<ToolResult> {
  const child = spawn(file, args)
  const ended = new Promise<number | string>((resolve) => {
    child.on('error', ({ message }) => resolve(message))
    child.on('close', (code, signal) => resolve(code ?? `ended by ${signal}`))
  })
  child.stdin.on('error', () => undefined).end(input)
  const [end, ...output] = await Promise.all([ended, text(child.stdout), text(child.stderr)])
  if (typeof end === 'string') return { code: null, output: end }
  return { code: end, output: output.join('').trim() }
}

/** Runs a script of nftables as one transaction. Rejects if the kernel refuses it. */
export async function runScript(script: string): Promise<void> {
  const { code, output } = await runTool('nft', ['-f', '-'], script)
  if (code !== 0) throw new Error(describeNftError(output, release()))
}

/** Deletes the conntrack entries that match. Returns the error, if any. */
export async function deleteConntrackEntries(
  filter: readonly string[],
): Promise<string | undefined> {
  const { code, output } = await runTool('conntrack', ['-D', ...filter])
  // It also fails if no entry matches any more.
  return code === 0 || output.includes(' 0 flow entries') ? undefined : output
}
