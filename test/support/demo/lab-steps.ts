/** Steps that both demos show: commands with their output, and a summary of the results. */
import { readFileSync } from 'node:fs'
import { Lab } from '../lab/lab.ts'
import { until } from '../lab/until.ts'

const readExample = (path: string): string =>
  readFileSync(new URL(`../../../examples/${path}`, import.meta.url), 'utf8')

export class Demo {
  readonly lab = new Lab()
  readonly #results: (readonly [title: string, value: string])[] = []
  readonly #started = performance.now()

  addResult(title: string, value: string): void {
    this.#results.push([title, value])
  }

  /** Runs kubectl. */
  async kubectl(...args: string[]): Promise<void> {
    console.log(`\n$ kubectl ${args.join(' ')}`)
    console.log((await this.lab.kubectl(...args)).trimEnd())
  }

  /** Runs a command in a host of the lab. */
  async exec(host: string, command: string): Promise<void> {
    console.log(`\n${host}$ ${command}`)
    console.log((await this.lab.exec(host, command)).stdout.trimEnd())
  }

  /** Applies a file of examples/. */
  async apply(path: string): Promise<void> {
    console.log(`\n$ kubectl apply -f examples/${path}`)
    console.log((await this.lab.apply(readExample(path))).trimEnd())
  }

  /** Waits until the client reaches the address, and returns the title of the page. */
  async curl(ip: string): Promise<string> {
    const page = await until(`http://${ip} to answer the client`, async () => {
      const curl = ['curl', '-sS', '-m', '2', `http://${ip}/`]
      const { code, stdout } = await this.lab.exec('client', curl)
      return code === 0 && stdout
    })
    const title = /<title>(.*)<\/title>/.exec(page)?.[1] ?? page.slice(0, 60)
    console.log(`\nclient$ curl http://${ip}/\n<title>${title}</title>`)
    return title
  }

  printResults(nextSteps: readonly string[]): void {
    const width = Math.max(...this.#results.map(([title]) => title.length))
    const seconds = ((performance.now() - this.#started) / 1000).toFixed(0)
    console.log(`\n── results after ${seconds} s ──`)
    for (const [title, value] of this.#results) console.log(`  ${title.padEnd(width)}  ${value}`)
    console.log('\nThe cluster is running. Next steps:')
    for (const command of [`export KUBECONFIG=${this.lab.kubeconfig}`, ...nextSteps]) {
      console.log(`  ${command}`)
    }
  }
}
