/** The kubectl plugin on a lab. */
import { runPlugin } from '../../src/cli/run.ts'
import type { Lab } from './lab.ts'

/** Runs `kubectl bellwether …` as the administrator. */
export async function runPluginOn(lab: Lab, ...argv: string[]) {
  let [out, err] = ['', '']
  const exit = await runPlugin([...argv, '--kubeconfig', lab.kubeconfig], {
    writeOutput: (text) => (out += text),
    writeError: (text) => (err += text),
    applyStyle: (_, text) => text,
    isTerminal: false,
  })
  return { exit, out, err }
}
