/**
 * Runs the credential plugin of a kubeconfig, as client-go does: on the terminal of the user, so that it can ask for a
 * password or print a link. https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { isatty } from 'node:tty'
import * as z from 'zod'
import { ApiError } from '../../ports/cluster.ts'
import type { ExecConfig } from './kubeconfig.ts'
import { permitCommand } from './login-policy.ts'

const credentialSchema = z.object({
  status: z.object({
    token: z.string().optional(),
    /** PEM, as the key. */
    clientCertificateData: z.string().optional(),
    clientKeyData: z.string().optional(),
    expirationTimestamp: z.string().optional(),
  }),
})

export type ExecCredential = z.infer<typeof credentialSchema>['status']

/** `cluster`: passed to the plugin if it needs it. Rejects with ApiError, reason `LoginFailed`. */
export async function execLogin(config: ExecConfig, cluster: object): Promise<ExecCredential> {
  const { apiVersion, args, env, interactiveMode, provideClusterInfo } = config
  const command = checkPolicy(config)
  const interactive = interactiveMode !== 'Never' && isatty(0)
  if (interactiveMode === 'Always' && !interactive) {
    throw loginFailed(config, 'it needs a terminal as standard input')
  }
  const spec = { interactive, ...(provideClusterInfo && { cluster }) }
  const child = spawn(command, args, {
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    env: {
      ...process.env,
      ...Object.fromEntries(env.map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: 'ExecCredential', spec }),
    },
  })
  try {
    const closed = once(child, 'close') as Promise<[number | null]>
    const [output, [code]] = await Promise.all([text(child.stdout), closed])
    if (code !== 0) throw new Error(`exit code ${String(code)}`)
    return credentialSchema.parse(JSON.parse(output)).status
  } catch (error) {
    throw loginFailed(config, error instanceof Error ? error.message : String(error))
  }
}

function checkPolicy({ command }: ExecConfig): string {
  try {
    return permitCommand(command)
  } catch (error) {
    const message = `the login command of the kubeconfig may not run: ${command}: ${(error as Error).message}`
    throw new ApiError(401, 'LoginFailed', message)
  }
}

function loginFailed({ command, installHint }: ExecConfig, reason: string): ApiError {
  const hint = installHint ? `\n${installHint}` : ''
  const message = `the login command of the kubeconfig failed: ${command}: ${reason}${hint}`
  return new ApiError(401, 'LoginFailed', message)
}
