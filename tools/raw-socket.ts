/**
 * Compiles raw-socket. `make` leaves that out when it installs the packages, so that most tests need no compiler: only the image and
 * the speaker's multicast groups use it.
 */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'

export const isRawSocketBuilt = (root: string): boolean =>
  existsSync(join(root, 'node_modules/raw-socket/build/Release/raw.node'))

export function buildRawSocket(root: string): void {
  const home = resolve(process.execPath, '../..')
  // Without the headers of this Node, node-gyp downloads them.
  const headers = existsSync(join(home, 'include/node/node.h')) ? { npm_config_nodedir: home } : {}
  execFileSync('npm', ['rebuild', 'raw-socket', '--ignore-scripts=false', '--loglevel=error'], {
    cwd: root,
    env: { ...process.env, ...headers },
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  requireRawSocket(root)
}

/** npm 12 skips a script that package.json does not allow, and still succeeds. */
export function requireRawSocket(root: string): void {
  if (!isRawSocketBuilt(root))
    throw new Error('npm has not compiled raw-socket: check allowScripts in package.json')
}
