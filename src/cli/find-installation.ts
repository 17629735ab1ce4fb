/** Finds the namespace of Bellwether or MetalLB. */
import { DAEMON_SETS } from '../ports/resources.ts'
import { parseProgram } from './preflight/checks/program.ts'
import { listParsed } from './api-reads.ts'
import type { Options } from './arguments.ts'
import { connect } from './connection.ts'
import type { Connection } from './connection.ts'

/** The flag wins. The default stays if there are no speakers, or if the user may not list DaemonSets. */
export async function connectToInstallation(options: Options): Promise<Connection> {
  const connection = connect(options)
  if (options.hasMetallbNamespace) return connection
  const { value: speakers = [] } = await listParsed(connection.cluster, DAEMON_SETS, (it) =>
    parseProgram('speaker', it),
  )
  const ours = speakers.filter(({ isBellwether }) => isBellwether)
  const namespaces = (ours.length > 0 ? ours : speakers).map(({ namespace }) => namespace)
  const [first] = namespaces
  if (first === undefined || namespaces.includes(options.metallbNamespace)) return connection
  return { ...connection, metallbNamespace: first }
}
