/** Runs `kubectl kustomize` as Flux does, but without plugins, Helm or network. */
import { execFile } from 'node:child_process'
import type { ExecFileException } from 'node:child_process'
import { devNull } from 'node:os'
import { basename, dirname } from 'node:path'
import { promisify } from 'node:util'
import { MAX_FILE_BYTES } from './read-files.ts'

/** The port is invalid, so each request fails before it opens a socket. */
const NO_NETWORK = 'http://127.0.0.1:65536'
/** kustomize has no offline mode. These variables stop a download that kustomizations.ts has not foreseen. */
const ENVIRONMENT = {
  GIT_ALLOW_PROTOCOL: 'none',
  HTTP_PROXY: NO_NETWORK,
  HTTPS_PROXY: NO_NETWORK,
  NO_PROXY: ',',
  // Some wrappers of kubectl query the cluster for its version, and a kuberc can enable plugins.
  KUBECONFIG: devNull,
  KUBERC: 'off',
}
/** kustomize wraps a cause in the chain of all bases, and then adds that a file is no folder. */
const AROUND_CAUSE =
  /^.*(?:err="|(?:accumulating|merging) resources from )|^error: |': must build at directory.*|(?<=err=".*)"$/g
const MAX_REASON_LENGTH = 500
/** The user's tool may render these: with a plugin, Helm, the network, a newer kubectl, a key of SOPS, or a variable. */
const ONLY_HERE =
  /external plugin|--enable-|65536|git (?:fetch|clone)|'git'|unknown (?:flag|command)|permission denied|ENC\[|\$\{|\{\{/

/** Why a kustomization has no output. */
export interface NotRendered {
  readonly reason: string
  /** The message of kustomize, if the mistake is in the files. */
  readonly refusal?: string
}

export class Kubectl {
  /** Why kubectl is unusable. It is then not started again. */
  failure: string | undefined
  readonly #timeoutMs: number

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  async kustomize(folder: string): Promise<Buffer | NotRendered> {
    if (this.failure) return { reason: 'kubectl has failed' }
    // kubectl gives its plugins its own path, which need not be in PATH.
    const program = process.env['KUBECTL_PATH'] || 'kubectl'
    // That path is without symbolic links, so it can be a program that contains kubectl.
    const command = ['k0s', 'k3s'].includes(basename(program)) ? ['kubectl'] : []
    const args = [...command, 'kustomize', '--load-restrictor=LoadRestrictionsNone', folder]
    try {
      const { stdout } = await promisify(execFile)(program, args, {
        // Windows looks for a program in the working directory first, which can be the checked repository.
        cwd: process.platform === 'win32' ? dirname(process.execPath) : undefined,
        env: { ...process.env, ...ENVIRONMENT },
        maxBuffer: MAX_FILE_BYTES,
        timeout: this.#timeoutMs < 2 ** 31 ? Math.ceil(this.#timeoutMs) : 0,
        killSignal: 'SIGKILL',
      })
      return Buffer.from(stdout)
    } catch (error) {
      const { syscall, code, killed, stderr, message } = error as ExecFileException & {
        stderr?: string
      }
      if (syscall)
        this.failure = `cannot start it (${code}): install it, and add it to PATH or name it in KUBECTL_PATH`
      if (killed) this.failure = `timeout while it rendered ${folder}: raise --request-timeout`
      const text = (stderr || message).replace(/^#.*/gm, '')
      if (this.failure) return { reason: 'kubectl has failed' }
      const cause = hidePasswords(text)
        .replace(/\s+/g, ' ')
        .trim()
        .replace(AROUND_CAUSE, '')
        .slice(-MAX_REASON_LENGTH)
      return code === 1 && /^error: /m.test(stderr ?? '') && !ONLY_HERE.test(text)
        ? { reason: 'kustomize refuses it', refusal: cause }
        : { reason: `kubectl reports: ${cause}` }
    }
  }
}

/** kustomize prints whole patches and literals. To YAML, a password that starts with `*` is the name of an anchor. */
const hidePasswords = (message: string): string =>
  message
    .replace(/`[^`]*`|\[patch: .*\]/g, (patch) => (/password|secret/i.test(patch) ? '…' : patch))
    .replace(/(?<=literal sources ).*/g, '…: expected key=value')
    .replace(/(?<=unknown anchor )'.*'/g, '…')
