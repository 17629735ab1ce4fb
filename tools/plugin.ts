/**
 * Builds the kubectl plugin: one executable file that needs only Node, in an npm package.
 *
 *   node tools/plugin.ts FOLDER
 */
import { chmodSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { SCRIPTS } from '../src/cli/completion.ts'
import { EXIT_USAGE } from '../src/cli/exit-codes.ts'
import { treeShakeKubernetesClient } from './tree-shaking.ts'

const ROOT = fileURLToPath(new URL('../', import.meta.url))

/** Defines `require`, by which CommonJS dependencies load the modules of Node. */
export const REQUIRE_BANNER =
  "import { createRequire as bundledRequire } from 'node:module'; const require = bundledRequire(import.meta.url);"

/**
 * Ends the plugin with a message on an old Node.js. It runs there because the bundle is a script whose syntax Node.js 16 can parse:
 * a module would fail before its first statement, at a missing export or at its syntax.
 */
const checkNodeVersion = (minMajor: number) =>
  `if (parseInt(process.versions.node, 10) < ${minMajor}) {
  console.error('kubectl bellwether needs Node.js ${minMajor} or newer; this is ' + process.version);
  process.exit(${EXIT_USAGE});
}`

/**
 * Defines `require` if the file is in a package with `"type": "module"`, where Node.js loads it as a module.
 */
const DEFINE_REQUIRE =
  "var require = typeof require === 'function' ? require : process.getBuiltinModule('module').createRequire(process.argv[1]);"

/** `file`: output path of kubectl-bellwether. */
export async function bundlePlugin(file: string): Promise<void> {
  const [minMajor] = /\d+/.exec(readProject().engines.node) ?? []
  const banner = [
    '#!/usr/bin/env node',
    // The script consists of modules, which are always strict.
    "'use strict';",
    checkNodeVersion(Number(minMajor)),
    DEFINE_REQUIRE,
  ]
  await build({
    // The image is built without the tsconfig.json of the repository, which would change the bundle.
    tsconfigRaw: {},
    entryPoints: [join(ROOT, 'src/cli/main.ts')],
    outfile: file,
    bundle: true,
    platform: 'node',
    target: 'node16',
    format: 'iife',
    minify: true,
    plugins: [treeShakeKubernetesClient],
    legalComments: 'none',
    logLevel: 'warning',
    banner: { js: banner.join('\n') },
  })
  chmodSync(file, 0o755)
}

const readProject = () =>
  JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
    readonly version: string
    readonly license: string
    readonly engines: { readonly node: string }
  }

/** Replaces the links to other pages of the manual, which the package lacks, by their paths. */
export const packageReadme = (page: string): string =>
  page.replace(/\[([^\]]+)\]\(([\w/-]+\.md)[^)]*\)/g, '$1 (`docs/$2` in the repository)')

/** Writes a package folder for `npm publish`. */
export async function buildPackage(folder: string): Promise<void> {
  mkdirSync(folder, { recursive: true })
  await bundlePlugin(join(folder, 'kubectl-bellwether'))
  const completion = join(folder, 'kubectl_complete-bellwether')
  writeFileSync(completion, SCRIPTS.kubectl)
  chmodSync(completion, 0o755)
  const names = ['kubectl-bellwether', 'kubectl_complete-bellwether']
  const { version, license, engines } = readProject()
  const description =
    'kubectl plugin for Bellwether: shows which node announces each address, and why'
  const manifest = {
    name: 'kubectl-bellwether',
    version,
    description,
    license,
    engines,
    bin: Object.fromEntries(names.map((name) => [name, name])),
    files: names,
  }
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`)
  const page = readFileSync(join(ROOT, 'docs/plugin.md'), 'utf8')
  writeFileSync(join(folder, 'README.md'), packageReadme(page))
  copyFileSync(join(ROOT, 'LICENSE'), join(folder, 'LICENSE'))
}

if (import.meta.main) await buildPackage(process.argv[2] ?? join(ROOT, 'dist/plugin'))
