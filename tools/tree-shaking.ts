/**
 * Esbuild plugin that removes unused code of client-node, undici and Prometheus' client. Without
 * it, esbuild keeps the classes of all Kubernetes kinds, because client-node's package.json does
 * not declare `sideEffects: false`, and all of undici (fetch, caches, web sockets, mocks), because
 * its entry point loads everything. Saves 11 and 4 MiB of memory per program and a third of the
 * start time of the kubectl plugin.
 */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Plugin } from 'esbuild'

const CLIENT = '@kubernetes/client-node'

/** Replaces undici's index.js: the exports that client-node and adapters/kubernetes/ import. */
const UNDICI = `
const Dispatcher = require('./lib/dispatcher/dispatcher')
Object.assign(Dispatcher.prototype, require('./lib/api'))
module.exports = {
  Agent: require('./lib/dispatcher/agent'),
  ProxyAgent: require('./lib/dispatcher/proxy-agent'),
}
`

/** Replaces the client's index.js, which loads OpenTelemetry, `node:cluster` and more metrics. */
const PROM_CLIENT = `module.exports = {
  Counter: require('./lib/counter'),
  Gauge: require('./lib/gauge'),
  Histogram: require('./lib/histogram'),
  Registry: require('./lib/registry'),
}`

/** Replaces the API classes: PortForward needs them for Services and Deployments, not for pods. */
const EMPTY_APIS = 'export class AppsV1Api {}; export class CoreV1Api {}'
const PORT_FORWARD = `/node_modules/${CLIENT}/dist/portforward.js`

export const treeShakeKubernetesClient: Plugin = {
  name: 'lean-client',
  setup(build) {
    build.onResolve({ filter: /^@kubernetes\/client-node$/ }, () => ({
      path: fileURLToPath(import.meta.resolve(CLIENT)),
      sideEffects: false,
    }))
    build.onResolve({ filter: /^\./ }, ({ path, importer, resolveDir }) => {
      if (!importer.includes(`/node_modules/${CLIENT}/dist/`)) return undefined
      if (importer.endsWith(PORT_FORWARD) && path === './gen/index.js') {
        return { path, namespace: CLIENT, sideEffects: false }
      }
      // The imports have complete file names. Resolving them by esbuild would read a folder of thousands of
      // files.
      return { path: join(resolveDir, path), sideEffects: false }
    })
    build.onLoad({ filter: /./, namespace: CLIENT }, () => ({ contents: EMPTY_APIS }))
    // undici's flag for bundles: omits its second HTTP parser, which is not used.
    build.initialOptions.define = { ...build.initialOptions.define, esbuildDetection: 'true' }
    build.onLoad({ filter: /\/node_modules\/undici\/index\.js$/ }, () => ({ contents: UNDICI }))
    build.onLoad({ filter: /\/node_modules\/@prometheus-io\/client\/index\.js$/ }, () => ({
      contents: PROM_CLIENT,
    }))
  },
}
