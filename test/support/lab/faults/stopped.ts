/** SIGSTOP takes effect when one thread of the process runs next. On a busy machine, the others work until then. */
import { globSync, readFileSync } from 'node:fs'
import { reading } from '../timing/readings.ts'
import { until } from '../timing/until.ts'

/** Waits until all threads of a process are stopped. */
export async function stopped(pid: number): Promise<void> {
  await until(`process ${pid} to stop`, () => {
    const files = globSync(`/proc/${pid}/task/*/stat`)
    const isStopped = (file: string) => reading(file, readFileSync(file, 'utf8')).includes(') T ')
    return files.length > 0 && files.every(isStopped)
  })
}
