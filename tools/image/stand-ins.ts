/** Stand-ins for public images. They are built from packages of Debian, so they need no registry. */
import { copyFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { build, exists, withContext } from '../host/buildah.ts'
import { NGINX_IMAGE, NODE_IMAGE, PAUSE_IMAGE } from './image-names.ts'
import { must } from '../host/processes.ts'
import { DEBIAN_RELEASE, debianMirror } from '../host/debian-packages.ts'
import { STAND_IN_PACKAGES, ensureFiles } from '../host/packages.ts'

interface Recipe {
  /** A stand-in that it is built on. */
  readonly on?: string
  /** Makes what the image needs in an empty folder; returns the Dockerfile. */
  prepare(folder: string): Promise<string> | string
}

const DEBIAN_IMAGE = `localhost/bellwether-lab/debian-nginx:${DEBIAN_RELEASE}`
const CA_BUNDLE = '/etc/ssl/certs/ca-certificates.crt'

const RECIPES: Readonly<Record<string, Recipe>> = {
  [PAUSE_IMAGE]: { prepare: pause },
  [NGINX_IMAGE]: { on: DEBIAN_IMAGE, prepare: nginx },
  [NODE_IMAGE]: { on: DEBIAN_IMAGE, prepare: node },
  [DEBIAN_IMAGE]: { prepare: debian },
}

/** Builds the stand-in for `name` in buildah's store. */
export async function buildStandIn(name: string): Promise<void> {
  const recipe = RECIPES[name]
  if (recipe === undefined) throw new Error(`no stand-in for ${name}`)
  await ensureFiles(STAND_IN_PACKAGES)
  if (recipe.on !== undefined && !(await exists(recipe.on))) await buildStandIn(recipe.on)
  await withContext(async (folder) => {
    const dockerfile = await recipe.prepare(folder)
    writeFileSync(join(folder, 'Dockerfile'), dockerfile)
    await build(name, folder)
  })
}

/** The process that holds a pod's namespaces. As the first process, it gets SIGTERM only if it has a handler. */
async function pause(folder: string): Promise<string> {
  const source = `#include <signal.h>
#include <unistd.h>
static void end(int number) { _exit(0); }
int main(void) { signal(SIGTERM, end); for (;;) pause(); }
`
  await must(['gcc', '-xc', '-Os', '-s', '-static', '-o', join(folder, 'pause'), '-'], {
    input: source,
  })
  return 'FROM scratch\nCOPY pause /pause\nENTRYPOINT ["/pause"]\n'
}

function nginx(): string {
  return `FROM ${DEBIAN_IMAGE}
RUN rm -rf /var/www/html/* && cp /usr/share/nginx/html/index.html /var/www/html/ \\
 && ln -sf /dev/stdout /var/log/nginx/access.log && ln -sf /dev/stderr /var/log/nginx/error.log
EXPOSE 80
CMD ["nginx", "-g", "daemon off;"]
`
}

/** Node as the official image has it: under /usr/local, with npm, and the headers for native modules. */
async function node(folder: string): Promise<string> {
  const prefix = dirname(dirname(process.execPath))
  mkdirSync(join(folder, 'bin'))
  mkdirSync(join(folder, 'include'))
  copyFileSync(process.execPath, join(folder, 'bin/node'))
  // Nearly all headers are those of OpenSSL, which no module here uses.
  const filter = (path: string) => basename(path) !== 'openssl'
  cpSync(join(prefix, 'include/node'), join(folder, 'include/node'), { recursive: true, filter })
  // From the registry: the machine's own npm may be spread over many packages.
  await must(['npm', 'pack', '--silent', '--pack-destination', folder, 'npm@11'])
  await must(['sh', '-c', 'mkdir npm && tar -xzf npm-*.tgz --strip-components=1 -C npm'], {
    cwd: folder,
  })
  return `FROM ${DEBIAN_IMAGE}
COPY bin/node /usr/local/bin/node
COPY include/node /usr/local/include/node
COPY npm /usr/local/lib/node_modules/npm
RUN ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm \\
 && ln -s ../lib/node_modules/npm/bin/npx-cli.js /usr/local/bin/npx \\
 && useradd --uid 1000 --user-group --create-home --shell /bin/bash node
ENV npm_config_nodedir=/usr/local NODE_EXTRA_CA_CERTS=${CA_BUNDLE}
CMD ["node"]
`
}

/** As in the official slim images. They also speed up each later installation. */
const SLIM = [
  '--dpkgopt=force-unsafe-io',
  ...['doc', 'info', 'locale', 'man'].map((it) => `--dpkgopt=path-exclude=/usr/share/${it}/*`),
  '--dpkgopt=path-include=/usr/share/doc/*/copyright',
  '--aptopt=Acquire::Languages "none"',
  '--aptopt=Acquire::GzipIndexes "true"',
  '--aptopt=Dir::Cache::pkgcache ""',
  '--aptopt=Dir::Cache::srcpkgcache ""',
]

/** A minimal Debian that trusts whom this machine trusts. It has nginx already, which saves a second run of apt. */
async function debian(folder: string): Promise<string> {
  const options = [
    '--variant=apt',
    '--include=ca-certificates,libatomic1,passwd,nginx-light',
    '--skip=output/dev',
    ...SLIM,
  ]
  // Without one, mmdebstrap uses its default.
  const mirror = await debianMirror()
  const target = [
    DEBIAN_RELEASE,
    join(folder, 'root.tar'),
    ...(mirror === undefined ? [] : [mirror]),
  ]
  // An interrupted run leaves its mounts there, where `withContext` removes them.
  await must(['mmdebstrap', ...options, ...target], { env: { TMPDIR: folder } })
  copyFileSync(CA_BUNDLE, join(folder, 'ca.crt'))
  return `FROM scratch\nADD root.tar /\nCOPY ca.crt ${CA_BUNDLE}\nCMD ["bash"]\n`
}
