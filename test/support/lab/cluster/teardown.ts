/** Removes everything that a lab left on the machine, also if its start failed. */
import { globSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { findCgroupProcesses, findCgroups, removeCgroup } from './cgroups.ts'
import { Daemons } from './daemons.ts'
import { removeTree } from '../../../../tools/host/mounts.ts'
import { killIfExists, run } from '../../../../tools/host/processes.ts'
import { deleteTopology, namespacesOf } from '../network/topology.ts'
import { reading } from '../timing/readings.ts'
import { until } from '../timing/until.ts'
import { restoreInotifyLimit } from './inotify-limit.ts'

export async function tearDown(prefix: string, state: string): Promise<void> {
  const daemons = new Daemons(state)
  await Promise.all(daemons.names().map((name) => daemons.stop(name)))
  const cgroups = findCgroups(prefix, state)
  await until(
    'the processes of the lab to end',
    async () => {
      const pids = reading('the processes', await findProcesses(prefix, state, cgroups))
      for (const pid of pids) killIfExists(pid, 'SIGKILL')
      return pids.length === 0
    },
    { everyMs: 50 },
  )
  for (const folder of containerFolders(state)) removeSharedFiles(folder)
  for (const cgroup of cgroups) removeCgroup(cgroup)
  await deleteTopology(prefix)
  await restoreInotifyLimit(prefix)
  await removeTree(state)
}

/** Returns the processes in the network namespaces and containers of the lab, and its containerd shims. */
async function findProcesses(prefix: string, state: string, cgroups: string[]): Promise<number[]> {
  const pids = findCgroupProcesses(cgroups)
  for (const name of await namespacesOf(prefix)) {
    const list = (await run(['ip', 'netns', 'pids', name])).stdout
    for (const pid of list.match(/\d+/g) ?? []) pids.add(Number(pid))
  }
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    const command = read(`/proc/${pid}/cmdline`)
    if (/^[^\0]*containerd-shim/.test(command) && command.includes(`${state}/`))
      pids.add(Number(pid))
  }
  return [...pids]
}

/** Returns the state folders of the containers. Their names are the ids of the containers. */
const containerFolders = (state: string): string[] =>
  globSync(`${state}/*/run/io.containerd.runtime.v2.task/k8s.io/*`)

/** Removes files of a container from folders that all containerds of the machine share. */
function removeSharedFiles(folder: string): void {
  const id = basename(folder)
  const socket = read(join(folder, 'address')).replace(/^unix:\/\//, '')
  if (socket.startsWith('/run/containerd/s/')) rmSync(socket, { force: true })
  rmSync(`/run/containerd/runc/k8s.io/${id}`, { recursive: true, force: true })
  for (const file of globSync(`/var/lib/cni/results/*-${id}-*`)) rmSync(file)
}

const read = (path: string): string => {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    // The process or file no longer exists.
    return ''
  }
}
