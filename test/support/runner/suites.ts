/** The test suites: their files, and what runs beside what. needs.ts has what they need of the machine. */

// Loaded when a suite needs them: a unit test has no use for the lab.
const binaries = async () => (await import('../lab/binaries.ts')).binaries()
const labImages = async () => (await import('../lab/images.ts')).labImages()
const labPackages = async () =>
  (await import('../../../tools/host/packages.ts')).ensureLabPackages()
const sharedRelease = async () =>
  (await import('../../cluster/release/published.ts')).shareRelease()

const e2e = (...names: readonly string[]) => names.map((name) => `test/cluster/e2e/${name}.test.ts`)
/** They install and remove the whole product. */
const INSTALLING = ['helm', 'openelb', 'metallb-chart']

/** Each row shares an API server (test/cluster/contract/shared-api-server.ts). Its last file leaves one that no other can use. */
const SHARING_API_SERVER = [
  'bgp-status,manifests,metrics,permissions,plugin,pool-status,service-l2-status',
  'controller,dead-nodes',
  'shared-api-server,webhooks',
].map((names) => `test/cluster/contract/{${names}}.test.ts`)

export interface Suite {
  /** Patterns. Files start in this order. */
  readonly files: readonly string[]
  /** Builds what the files share, before the first of them starts. */
  readonly prepare?: () => Promise<unknown>
  readonly maxAtOnce?: number
  /** Spreads the files over this number of processes. Default: one for each file. */
  readonly processes?: number
  /** Patterns. The files that match the same one first run in one process, one after another. */
  readonly together?: readonly string[]
  /** Its files only compute, on a simulated clock. They run beside all others, with a low priority. */
  readonly isBackground?: boolean
  /** Its files wait most of the time. When no other suite is left, two of them run for each processor. */
  readonly isLight?: boolean
}

/** Files of the first suites start first. */
export const SUITES: Readonly<Record<string, Suite>> = {
  e2e: {
    files: [
      // Those that need an empty lab. Then those with components, the same ones in a row: each change restarts all speakers.
      ...e2e(
        'migration',
        'switch',
        'all-nodes',
        'open-connections',
        'stalls',
        'node-failure',
        'handover',
      ),
      ...e2e(`!(${[...INSTALLING, 'port-floods', 'trace-flood'].join('|')})`),
    ],
    prepare: labImages,
    // One for each lab (test/support/lab/test-labs.ts).
    maxAtOnce: 2,
  },
  install: { files: e2e(...INSTALLING), prepare: labImages, maxAtOnce: 2 },
  // A single long file.
  kernel: {
    files: ['test/kernel/versions/debian-12.test.ts'],
    prepare: labPackages,
    isBackground: true,
  },
  unit: {
    files: [
      'src/**/*.test.ts',
      'test/repository/{arch,compat,docs}/!(supply).test.ts',
      'test/{bench,fakes}/!(supply).test.ts',
      'test/cluster/chaos/!(supply).test.ts',
      'test/support/{lab,runner}/!(supply).test.ts',
    ],
    // Most files take less time than the start of Node.js.
    processes: 6,
  },
  sim: {
    files: [
      'test/simulation/{gossip,gossip-soak,product}/*.test.ts',
      'test/support/demo/*.test.ts',
    ],
    // Each process spends seconds on optimizing the same code. The code of former releases would slow the others down.
    together: [
      'test/simulation/gossip/!(releases).test.ts',
      'test/simulation/gossip-soak/*',
      'test/simulation/product/[a-g]*',
      'test/simulation/product/[h-l]*',
      'test/simulation/product/[m-r]*',
      'test/simulation/product/*',
    ],
    isBackground: true,
  },
  supply: { files: ['test/repository/arch/supply.test.ts'] },
  contract: {
    files: ['test/cluster/{contract,monitoring}/*.test.ts'],
    together: SHARING_API_SERVER,
  },
  page: { files: ['test/cluster/page/*.test.ts'] },
  netns: {
    files: [
      'test/kernel/netns/!(gossip-flood|packet-load|packet-memory|bfd-load|frr-k8s|bgp-vrf).test.ts',
    ],
    prepare: labPackages,
    isLight: true,
  },
  soak: {
    files: [
      'test/simulation/{gossip-soak,gossip}/*.test.ts',
      'test/kernel/netns/{connection-search,forwarding-deadline,gossip-mixed,frr-k8s,bgp-vrf}.test.ts',
      'test/kernel/versions/*.test.ts',
      'src/**/*.test.ts',
    ],
    prepare: () => labPackages().then(binaries),
  },
  /** Each keeps all processors busy: other tests beside it would fail. */
  floods: {
    files: [
      'test/kernel/netns/{gossip-flood,packet-load,packet-memory,bfd-load}.test.ts',
      'test/cluster/e2e/{port-floods,trace-flood}.test.ts',
    ],
    prepare: () => labPackages().then(labImages),
    maxAtOnce: 1,
  },
  release: {
    files: ['test/cluster/release/*.test.ts'],
    prepare: () => labPackages().then(sharedRelease),
    maxAtOnce: 1,
  },
  /** Faults of a cluster that last for minutes, frr-k8s, which must be built first, and IPVS, which may need an emulator. */
  faults: { files: ['test/cluster/e2e/soak/*.test.ts'], prepare: labImages, maxAtOnce: 1 },
}
/** Suites that run only when they are named. */
export const ON_DEMAND = ['install', 'soak', 'floods', 'faults', 'release']
