/** The kubectl plugin on a lab. */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { runPlugin } from '../../../../src/cli/run.ts'
import { API_PORT } from '../cluster/control-plane.ts'
import type { Lab } from '../lab.ts'
import type { Kubeconfig } from '../cluster/pki.ts'
import { CONTROL_PLANE, ipv4 } from '../network/topology.ts'
import { reading } from '../timing/readings.ts'

/** Runs `kubectl bellwether …` as the administrator. */
export async function runPluginOn(lab: Lab, ...argv: string[]) {
  let [out, err] = ['', '']
  const exit = await runPlugin([...argv, '--kubeconfig', lab.kubeconfig], {
    writeOutput: (text) => (out += text),
    writeError: (text) => (err += text),
    applyStyle: (_, text) => text,
    isTerminal: false,
  })
  reading(`$ kubectl bellwether ${argv.join(' ')}`, `${out}${err}(ended with ${exit})`)
  return { exit, out, err }
}

/** Returns the command that runs the plugin in a host of the lab. Without a `token`: as the administrator. */
export function pluginCommand(lab: Lab, token?: string): string[] {
  const config = JSON.parse(readFileSync(lab.kubeconfig, 'utf8')) as Kubeconfig
  const server = `https://${ipv4(CONTROL_PLANE)}:${API_PORT}`
  const clusters = config.clusters.map((it) => ({ ...it, cluster: { ...it.cluster, server } }))
  const users = config.users.map((it) => (token === undefined ? it : { ...it, user: { token } }))
  const file = `${lab.kubeconfig}.${token === undefined ? 'inside' : 'token'}`
  writeFileSync(file, JSON.stringify({ ...config, clusters, users }), { mode: 0o600 })
  const main = fileURLToPath(new URL('../../../../src/cli/main.ts', import.meta.url))
  return [process.execPath, main, '--kubeconfig', file]
}
