/**
 * Files of a mounted Secret or ConfigMap, which the kubelet replaces when the object changes. While they are invalid, the
 * last valid version stays in use.
 */
import { existsSync, readFileSync, readdirSync, realpathSync, statSync, watch } from 'node:fs'
import type { FSWatcher } from 'node:fs'
import { join } from 'node:path'

/** Fallback: inotify does not report every change on every file system. */
const POLL_MS = 30_000

/** The kubelet's replacement of the folder causes several events. */
const DEBOUNCE_MS = 50

/**
 * Returns the files by name, all of one version: the kubelet replaces the folder behind the link `..data`.
 */
export function readSecretFiles(directory: string): ReadonlyMap<string, Uint8Array> {
  const data = join(directory, '..data')
  const folder = realpathSync(existsSync(data) ? data : directory)
  const names = readdirSync(folder).filter((name) => statSync(join(folder, name)).isFile())
  return new Map(names.map((name) => [name, readFileSync(join(folder, name))]))
}

export interface WatchedFiles<T> {
  readonly directory: string
  /** The version in use. */
  readonly current: T
  /** Returns the version of the files if it is another one, and what is wrong with them. Throws if they are invalid. */
  readonly read: (current: T) => {
    readonly changed?: T | undefined
    readonly problem?: string | undefined
  }
  /** Puts a new version into use. May throw, too. */
  readonly use: (changed: T) => void
  /** Called at each reading with a problem. `isNew`: the last reading did not have the same one. */
  readonly onProblem: (problem: string, isNew: boolean, inUse: T) => void
  /** The kernel reports no changes, for example because there are too many inotify instances: only polling is left. */
  readonly onWatchFailed: (error: unknown) => void
}

/** Reads the files now, soon after each change, and every 30 s. */
export function watchFiles<T>(files: WatchedFiles<T>): { close(): void } {
  let { current } = files
  let reported = ''
  const reload = () => {
    let problem = ''
    try {
      const result = files.read(current)
      problem = result.problem ?? ''
      if (result.changed !== undefined) {
        files.use(result.changed)
        current = result.changed
      }
    } catch (error) {
      problem = error instanceof Error ? error.message : String(error)
    }
    if (problem !== '') files.onProblem(problem, problem !== reported, current)
    reported = problem
  }
  let debounce: NodeJS.Timeout | undefined
  const poll = setInterval(reload, POLL_MS).unref()
  let watcher: FSWatcher | undefined
  try {
    watcher = watch(files.directory, { persistent: false }, () => {
      clearTimeout(debounce)
      debounce = setTimeout(reload, DEBOUNCE_MS).unref()
    })
    watcher.on('error', files.onWatchFailed)
  } catch (error) {
    files.onWatchFailed(error)
  }
  // They may have changed before the watch started.
  reload()
  return {
    close() {
      watcher?.close()
      clearInterval(poll)
      clearTimeout(debounce)
    },
  }
}
