/** Turns the output of a failed `nft` into one sentence. It has three lines for each refused rule, and there can be hundreds. */

const ERROR_LINE = /^(?:\S+ )?Error: (.*)$/
/** nft has understood the command, and passes on the errno of the kernel. */
const REFUSED = 'Could not process rule: '
const MAX_QUOTED = 100

const shorten = (text: string): string =>
  text.length > MAX_QUOTED ? `${text.slice(0, MAX_QUOTED)}…` : text

/** `kernel`: as `uname -r` prints it. */
export function describeNftError(output: string, kernel: string): string {
  const lines = output.split('\n').map((line) => line.trim())
  const at = lines.findIndex((line) => ERROR_LINE.test(line))
  const error = ERROR_LINE.exec(lines[at] ?? '')?.[1]
  if (error === undefined) return `nft fails on Linux ${kernel}: ${shorten(lines[0] ?? '')}`
  const rule = lines[at + 1] ? ` "${shorten(lines[at + 1] ?? '')}"` : ''
  if (!error.startsWith(REFUSED))
    return `nft fails on Linux ${kernel}${rule && ` at${rule}`}: ${shorten(error)}`
  const reason = shorten(error.slice(REFUSED.length))
  return `Linux ${kernel} refuses the nftables rule${rule} (${reason}): it needs Linux 5.10 or newer, with the modules of nftables`
}
