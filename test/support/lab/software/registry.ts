/** Debian's docker-registry on 127.0.0.1. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NATIVE, build, exists, pushList } from '../../../../tools/host/buildah.ts'
import type { ImageArch } from '../../../../tools/host/buildah.ts'
import { locked } from '../../../../tools/host/cache.ts'
import { NODE_IMAGE } from '../../../../tools/image/image-names.ts'
import type { Lab } from '../lab.ts'
import { ensureFiles } from '../../../../tools/host/packages.ts'
import { must } from '../../../../tools/host/processes.ts'
import { Running } from '../clients/running.ts'
import { until } from '../timing/until.ts'
import { baseOrStandIn, readNodeVersion } from '../../../../tools/image/base.ts'

export class Registry {
  /** `127.0.0.1:PORT`. */
  readonly host: string
  readonly #argv: readonly string[]
  readonly #server: Running

  private constructor(folder: string, port: number) {
    this.host = `127.0.0.1:${port}`
    const config = {
      version: 0.1,
      log: { level: 'warn' },
      storage: { filesystem: { rootdirectory: join(folder, 'files') } },
      http: { addr: this.host },
    }
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'config.yml'), JSON.stringify(config))
    this.#argv = ['docker-registry', 'serve', join(folder, 'config.yml')]
    this.#server = new Running(this.#argv)
  }

  /** `folder`: of its files, which stay when it stops. */
  static async start(folder: string, port: number): Promise<Registry> {
    await ensureFiles({ 'docker-registry': 'docker-registry' })
    const registry = new Registry(folder, port)
    await until('the registry to respond', () =>
      fetch(`http://${registry.host}/v2/`).then(
        ({ ok }) => ok,
        () => false,
      ),
    )
    return registry
  }

  /** Serves the same files on 127.0.0.1 of each node, so that images have the same name there. */
  serveIn(lab: Lab): void {
    for (const node of lab.nodes) lab.spawn(node, this.#argv)
  }

  async stop(): Promise<void> {
    await this.#server.stop()
  }
}

const FOREIGN: ImageArch = NATIVE === 'amd64' ? 'arm64' : 'amd64'

/** Returns a base image for the other architecture. It contains only Node.js: the build runs no command in it. */
async function foreignBase(version: string): Promise<string> {
  const image = `${NODE_IMAGE}-${FOREIGN}-${version}`
  if (await exists(image)) return image
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-base-'))
  try {
    const name = `node-linux-${FOREIGN === 'amd64' ? 'x64' : FOREIGN}@${version}`
    const [tar = ''] = (await must(['npm', 'pack', '--silent', name], { cwd: folder })).split('\n')
    await must(['tar', '-xzf', tar, '--strip-components=2', 'package/bin/node'], { cwd: folder })
    const dockerfile = 'FROM scratch\nCOPY node /usr/local/bin/node\n'
    writeFileSync(join(folder, 'Dockerfile'), dockerfile)
    await build(image, folder, { arch: FOREIGN })
    return image
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Pushes a base image for both architectures and returns its name with the digest. */
export const pushBaseImage = ({ host }: Registry): Promise<string> =>
  locked('images', async () => {
    const native = await baseOrStandIn()
    const foreign = await foreignBase(await readNodeVersion(native))
    const target = `${host}/library/node:26`
    return `${target}@${await pushList([native, foreign], target)}`
  })
