/** Users with the roles of manifests/plugin-rbac.yaml, and runs of the plugin with their credentials. */
import { runPlugin } from '../../../src/cli/run.ts'
import type { Terminal } from '../../../src/cli/run.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { reading } from '../../support/lab/timing/readings.ts'

/** Roles of a viewer, as in docs/plugin.md. A role of a namespace has its name before the slash. */
export const VIEWER = [
  'metallb-system:viewer',
  `${NAMESPACE}/viewer`,
  'kube-system/metallb-system-viewer',
]

/** Returns the path of the kubeconfig. */
export async function createUser(
  api: ApiServer,
  name: string,
  roles: readonly string[],
): Promise<string> {
  await api.kubectl('create', 'serviceaccount', name)
  for (const [i, role] of roles.entries()) {
    const [namespace, localRole] = role.split('/')
    const binding = [`${name}-${i}`, `--serviceaccount=default:${name}`]
    if (localRole === undefined) {
      await api.kubectl('create', 'clusterrolebinding', ...binding, `--clusterrole=${role}`)
    } else {
      const flags = ['-n', namespace ?? '']
      await api.kubectl('create', 'rolebinding', ...flags, ...binding, `--role=${localRole}`)
    }
  }
  return api.kubeconfigOf(name, 'default')
}

export const NO_TERMINAL: Terminal = {
  writeOutput: () => {},
  writeError: () => {},
  applyStyle: (_, text) => text,
  isTerminal: false,
}

export interface PluginResult {
  readonly exit: number
  readonly out: string
  readonly err: string
}

export async function runPluginAs(
  kubeconfig: string,
  ...argv: readonly string[]
): Promise<PluginResult> {
  let [out, err] = ['', '']
  const exit = await runPlugin([...argv, '--kubeconfig', kubeconfig], {
    ...NO_TERMINAL,
    writeOutput: (text) => (out += text),
    writeError: (text) => (err += text),
  })
  reading(`$ kubectl bellwether ${argv.join(' ')}`, `${out}${err}(ended with ${exit})`)
  return { exit, out, err }
}
