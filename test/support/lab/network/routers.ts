/**
 * Runs real BGP routers from Debian packages: FRR, BIRD and GoBGP. Each runs in a network namespace of the
 * caller and has its own /run, so that several of one kind do not meet.
 */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeTree } from '../../../../tools/host/mounts.ts'
import { ensureFiles } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { findFrr } from './frr-release.ts'
import type { FrrLauncher } from './frr-release.ts'
import { runVtyCommand } from './frr-vty.ts'
import { parseBirdPaths, parseFrrPaths, parseGobgpPaths } from './router-paths.ts'
import type { RouterPath } from './router-paths.ts'
import { until } from '../timing/until.ts'

export type RouterKind = 'frr' | 'bird' | 'gobgp'

interface Software {
  readonly packages: Readonly<Record<string, string>>
  /** Started in this order, each when the one before answers `isReady`. */
  readonly daemons: readonly { readonly argv: readonly string[]; readonly isReady: string[] }[]
  /** Loads the configuration into running daemons, if they do not read it when they start. */
  readonly load?: readonly string[]
  /** Prints the paths to a prefix. */
  readonly showPaths: (prefix: string) => readonly string[]
  readonly parsePaths: (output: string) => RouterPath[]
}

/** CONFIG is replaced by the file with the configuration. */
const SOFTWARE: Readonly<Record<RouterKind, Software>> = {
  frr: {
    packages: { '/usr/lib/frr/bgpd': 'frr' },
    daemons: [
      {
        argv: ['/usr/lib/frr/zebra', '-f', '/dev/null'],
        isReady: ['test', '-S', '/run/frr/zserv.api'],
      },
      {
        argv: ['/usr/lib/frr/bfdd', '-f', '/dev/null'],
        isReady: ['test', '-S', '/run/frr/bfdd.vty'],
      },
      {
        argv: ['/usr/lib/frr/bgpd', '-f', '/dev/null'],
        isReady: ['test', '-S', '/run/frr/bgpd.vty'],
      },
    ],
    // Distributes the lines of one file to the daemons, as Debian's service does.
    load: ['vtysh', '-f', 'CONFIG'],
    showPaths: (prefix) => {
      const family = prefix.includes(':') ? 'ipv6' : 'ipv4'
      return ['vtysh', '-c', `show bgp ${family} unicast ${prefix} json`]
    },
    parsePaths: parseFrrPaths,
  },
  bird: {
    packages: { '/usr/sbin/bird': 'bird2' },
    daemons: [{ argv: ['bird', '-f', '-c', 'CONFIG'], isReady: ['birdc', 'show', 'status'] }],
    showPaths: (prefix) => ['birdc', 'show', 'route', 'where', 'net', '=', prefix, 'all'],
    parsePaths: parseBirdPaths,
  },
  gobgp: {
    packages: { gobgpd: 'gobgpd' },
    daemons: [{ argv: ['gobgpd', '-f', 'CONFIG'], isReady: ['gobgp', 'neighbor'] }],
    showPaths: (prefix) => {
      const family = prefix.includes(':') ? 'ipv6' : 'ipv4'
      return ['gobgp', 'global', 'rib', prefix, '-a', family, '-j']
    },
    parsePaths: parseGobgpPaths,
  },
}

/** Installs the packages of these routers that are missing. */
export async function ensureRouters(...kinds: readonly RouterKind[]): Promise<void> {
  await ensureFiles(
    Object.fromEntries(kinds.flatMap((it) => Object.entries(SOFTWARE[it].packages))),
  )
}

export class Router {
  readonly kind: RouterKind
  readonly netns: string
  readonly #folder: string
  readonly #config: string
  readonly #log: string
  readonly #withFrr: FrrLauncher
  #daemons: ChildProcess[] = []

  private constructor(
    kind: RouterKind,
    netns: string,
    config: string,
    withFrr: FrrLauncher,
    parent: string,
  ) {
    this.kind = kind
    this.netns = netns
    this.#withFrr = withFrr
    this.#folder = mkdtempSync(join(parent, 'bellwether-router-'))
    this.#config = join(this.#folder, 'config')
    this.#log = join(this.#folder, 'log')
    writeFileSync(this.#config, config)
  }

  /**
   * `config`: text of frr.conf, bird.conf or gobgpd.toml. Resolves when the router has read it.
   * `parent`: gets the folder with its files.
   */
  static async start(
    kind: RouterKind,
    netns: string,
    config: string,
    parent = tmpdir(),
  ): Promise<Router> {
    const router = new Router(kind, netns, config, await findFrr(), parent)
    try {
      await router.start()
    } catch (error) {
      const { log } = router
      await router.remove()
      throw new Error(`${kind} did not start: ${String(error)}\n${log}`, { cause: error })
    }
    return router
  }

  async start(): Promise<void> {
    const { daemons, load } = SOFTWARE[this.kind]
    const run = join(this.#folder, 'run')
    // Sockets of an earlier start would look like those of running daemons.
    rmSync(run, { recursive: true, force: true })
    mkdirSync(join(run, 'bird'), { recursive: true })
    mkdirSync(join(run, 'frr'), { recursive: true })
    if (this.kind === 'frr') await must(['chown', 'frr:frr', join(run, 'frr')])
    const log = openSync(this.#log, 'a')
    for (const { argv, isReady } of daemons) {
      const [file = '', ...args] = this.#inside(argv)
      const daemon = spawn(file, args, { stdio: ['ignore', log, log] })
      this.#daemons.push(daemon)
      const wait = until(`${argv[0]} to answer`, () => this.#succeeds(isReady), { everyMs: 50 })
      await Promise.race([wait, failOnExit(daemon)])
    }
    closeSync(log)
    if (load) await this.run(...load)
  }

  /** Starts a program beside the daemons, which `stop` ends, too. */
  spawn(argv: readonly string[], env: Readonly<Record<string, string>> = {}): void {
    const log = openSync(this.#log, 'a')
    const [file = '', ...args] = this.#inside(argv)
    const options = { env: { ...process.env, ...env } }
    this.#daemons.push(spawn(file, args, { ...options, stdio: ['ignore', log, log] }))
    closeSync(log)
  }

  /** End of the output of all programs. */
  get log(): string {
    return readFileSync(this.#log, 'utf8').slice(-4000)
  }

  /** Runs a command inside the router, such as `vtysh -c 'show bgp summary'`. Rejects if it fails. */
  run(...argv: readonly string[]): Promise<string> {
    // Tests poll with these.
    const [, command] = /^vtysh -c (show bgp .* json)$/.exec(argv.join(' ')) ?? []
    if (command) return runVtyCommand(join(this.#folder, 'run/frr/bgpd.vty'), command)
    return must(this.#inside(argv))
  }

  /** Paths to exactly this prefix that the router has received and accepted, sorted by next hop. */
  async paths(prefix: string): Promise<RouterPath[]> {
    const { showPaths, parsePaths } = SOFTWARE[this.kind]
    const paths = parsePaths(await this.run(...showPaths(prefix)))
    return paths.sort((a, b) => (a.nextHop < b.nextHop ? -1 : 1))
  }

  /** Next hops of a prefix in the kernel's table, sorted; empty without such a route. GoBGP writes none. */
  async kernelNextHops(prefix: string): Promise<string[]> {
    const family = prefix.includes(':') ? '-6' : '-4'
    const routes = JSON.parse(await this.run('ip', '-j', family, 'route', 'show', prefix)) as {
      gateway?: string
      /** Address of another family. */
      via?: { host: string }
      nexthops?: { gateway?: string; via?: { host: string } }[]
    }[]
    const hops = routes.flatMap((route) => route.nexthops ?? [route])
    return hops.flatMap(({ gateway, via }) => gateway ?? via?.host ?? []).sort()
  }

  /** Ends the daemons by a signal: SIGTERM closes the sessions, SIGKILL is a crash. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    // bgpd before zebra, which it needs to remove its routes.
    for (const daemon of this.#daemons.reverse()) {
      if (daemon.exitCode !== null || daemon.signalCode !== null) continue
      const ended = once(daemon, 'exit')
      daemon.kill(signal)
      const timer = setTimeout(() => daemon.kill('SIGKILL'), 5000)
      await ended
      clearTimeout(timer)
    }
    this.#daemons = []
  }

  async remove(): Promise<void> {
    await this.stop('SIGKILL')
    // A killed FRR leaves its routes in the kernel, which end with their next hops. The namespace may be gone already.
    await run(['ip', '-n', this.netns, 'nexthop', 'flush'])
    await removeTree(this.#folder)
  }

  async #succeeds(argv: readonly string[]): Promise<boolean> {
    return (await run(this.#inside(argv))).code === 0
  }

  #inside(argv: readonly string[]): string[] {
    const withConfig = this.#withFrr(argv).map((word) => (word === 'CONFIG' ? this.#config : word))
    const script = `mount --bind ${this.#folder}/run /run && exec "$@"`
    const netns = `--net=/var/run/netns/${this.netns}`
    return ['nsenter', netns, 'unshare', '--mount', 'sh', '-c', script, 'sh', ...withConfig]
  }
}

async function failOnExit(daemon: ChildProcess): Promise<never> {
  const [code] = (await once(daemon, 'exit')) as [number | null]
  throw new Error(`${daemon.spawnfile} exited with ${code}`)
}
