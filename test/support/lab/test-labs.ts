/** The clusters of the end-to-end tests. Each test file takes a free one, so that files can run side by side. */
import { existsSync } from 'node:fs'
import { lockOneOf, tryLock } from '../../../tools/host/cache.ts'
import { Lab } from './lab.ts'

/** Prefixes. More clusters would need more processors than the tests themselves. */
export const TEST_LABS: readonly string[] = ['bwt1', 'bwt2']

/** Takes a lab until this process ends. Call `up()` before using it. */
export async function takeTestLab(): Promise<Lab> {
  const { name } = await lockOneOf(TEST_LABS)
  return new Lab({ prefix: name })
}

/**
 * Takes down the labs that no process uses. `fileCount`: number of test files that run. Some may not have taken their lab
 * yet, so that many labs stay.
 */
export async function removeTestLabs(fileCount = 0): Promise<void> {
  const locks = await Promise.all(TEST_LABS.map(tryLock))
  const free = TEST_LABS.flatMap((prefix, i) => {
    const release = locks[i]
    return release ? [{ prefix, release }] : []
  })
  const usedCount = TEST_LABS.length - free.length
  const unneeded = free.slice(Math.max(0, fileCount - usedCount))
  for (const lab of free) if (!unneeded.includes(lab)) lab.release()
  await Promise.all(
    unneeded.map(async ({ prefix, release }) => {
      const lab = new Lab({ prefix })
      if (existsSync(lab.kubeconfig)) await lab.down()
      release()
    }),
  )
}
