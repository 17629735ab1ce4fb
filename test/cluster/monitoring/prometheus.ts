/** Prometheus of Debian: installs it with promtool, starts it, queries its API. */
import { ensureFiles } from '../../../tools/host/packages.ts'
import type { Daemons } from '../../support/lab/cluster/daemons.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'

/** Installs only the files, so that no service is started. */
export const ensurePrometheus = (): Promise<void> =>
  ensureFiles({ prometheus: 'prometheus', promtool: 'prometheus' })

export class Prometheus {
  readonly #api: string

  private constructor(api: string) {
    this.#api = api
  }

  /** `config`: configuration file. `daemons.stop('prometheus')` ends it. */
  static async start(daemons: Daemons, folder: string, config: string, port: number) {
    const address = `127.0.0.1:${port}`
    daemons.start('prometheus', [
      'prometheus',
      `--config.file=${config}`,
      `--storage.tsdb.path=${folder}/tsdb`,
      `--web.listen-address=${address}`,
      '--log.level=warn',
    ])
    await until('Prometheus to be ready', async () => {
      reading('its log', daemons.tail('prometheus'))
      if (daemons.pid('prometheus') === undefined) throw new Error('it has ended')
      return (await fetch(`http://${address}/-/ready`)).ok
    })
    return new Prometheus(`http://${address}/api/v1/`)
  }

  /** Returns `data` of a response of the HTTP API; throws its error. */
  async get<T>(path: string, parameters: Readonly<Record<string, string>> = {}): Promise<T> {
    const response = await fetch(
      `${this.#api}${path}?${new URLSearchParams(parameters).toString()}`,
    )
    const body = (await response.json()) as { status: string; error?: string; data: T }
    if (body.status !== 'success') throw new Error(`${path}: ${body.error}`)
    return reading(`Prometheus: ${[path, ...Object.values(parameters)].join(' ')}`, body.data)
  }

  /** Returns the labels of the current series of an expression. */
  async query(expr: string): Promise<Readonly<Record<string, string>>[]> {
    const { result } = await this.get<{ result: { metric: Record<string, string> }[] }>('query', {
      query: expr,
    })
    return result.map(({ metric }) => metric)
  }

  alerts(): Promise<{ alerts: Alert[] }> {
    return this.get('alerts')
  }
}

export interface Alert {
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
  readonly state: 'pending' | 'firing'
}
