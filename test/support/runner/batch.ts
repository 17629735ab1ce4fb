/** Runs several test files in one process, each as a suite: most of them take less time than the start of Node.js. */
import { resolve } from 'node:path'
import { describe } from 'node:test'
import { pathToFileURL } from 'node:url'

const imports: Promise<unknown>[] = []

for (const file of process.argv.slice(2)) {
  describe(file, async () => {
    const imported = import(pathToFileURL(resolve(file)).href)
    imports.push(imported)
    await imported
    // No file may load during a test: it would delay the test, or see its simulated time.
    await Promise.allSettled(imports)
  })
}
