/** Turns the output of a failed `nft` into one sentence. It has three lines for each refused rule, and there can be hundreds. */

const ERROR_LINE = /^(?:\S+ )?Error: (.*)$/
/** nft has understood the command, and passes on the errno of the kernel. */
const REFUSED = 'Could not process rule: '
const MAX_QUOTED = 100
/** ENOENT and EOPNOTSUPP: the kernel lacks a statement or a type of chain. */
const IS_MISSING = /No such file|not supported/i
const LOAD_MODULES =
  'Let the node load the kernel modules of docs/data-path.md at boot: with SELinux, a container may not load them'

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
  const refusal = `Linux ${kernel} refuses the nftables rule${rule} (${reason})`
  const [major = 0, minor = 0] = kernel.split('.').map((it) => Number.parseInt(it, 10))
  if (major < 5 || (major === 5 && minor < 10)) return `${refusal}. Use Linux 5.10 or newer`
  return IS_MISSING.test(reason) ? `${refusal}. ${LOAD_MODULES}` : refusal
}

/** `output`: of the tool that has failed. */
export const describeTeeError = (output: string): string =>
  `neither "dup" of nftables nor TEE of iptables works (${shorten(output.split('\n')[0] ?? '')}). ${LOAD_MODULES}`
