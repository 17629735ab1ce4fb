/**
 * One API server with manifests/bellwether.yaml for all test files of a process (`together` in test/support/runner/suites.ts). Each file
 * finds the objects of a new installation: the changes of the last one are undone in etcd, past finalizers and policies.
 */
import { z } from 'zod'
import type { ApiServer } from './api-server.ts'
import { startInstalledApiServer } from './installed-manifest.ts'

/** Values by key, both in base64. */
type Content = ReadonlyMap<string, string>

/** The API server writes these itself, at any time. */
const OWN_KEYS =
  /^\/registry\/(masterleases|leases\/kube-system|apiregistration|flowschemas|prioritylevel)/
/** The API server applies a change of these only after some time, so the next file gets a new server. */
const SLOW_KEYS = /^\/registry\/(apiextensions|validating|mutating)/

const RANGE = z.object({ kvs: z.array(z.object({ key: z.string(), value: z.string() })) })

/** Sends a request to the JSON gateway of etcd. */
async function request(api: ApiServer, method: string, body: object): Promise<unknown> {
  const url = `${api.etcdUrl}/v3/kv/${method}`
  // Without a connection that etcd may close just when it is used again.
  const headers = { connection: 'close' }
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`)
  return response.json()
}

async function readContent(api: ApiServer): Promise<Content> {
  const range = { key: btoa('/registry/'), range_end: btoa('/registry0') }
  const { kvs } = RANGE.parse(await request(api, 'range', range))
  return new Map(kvs.flatMap(({ key, value }) => (OWN_KEYS.test(atob(key)) ? [] : [[key, value]])))
}

/** Returns false if the server cannot be used again. */
async function restore(api: ApiServer, content: Content): Promise<boolean> {
  // Again until nothing differs: a request of the last file may have been on its way.
  for (;;) {
    const now = await readContent(api)
    const changed = [...new Set([...content.keys(), ...now.keys()])].filter(
      (key) => content.get(key) !== now.get(key),
    )
    if (changed.length === 0) return true
    if (changed.some((key) => SLOW_KEYS.test(atob(key)))) return false
    for (const key of changed) {
      const value = content.get(key)
      await request(api, value === undefined ? 'deleterange' : 'put', { key, value })
    }
  }
}

let shared: { readonly api: ApiServer; readonly content: Content } | undefined

/** Returns the server, which ends with this process. Leave it running, and stop its clients at the end of the file. */
export async function takeSharedApiServer(): Promise<ApiServer> {
  if (shared && (await restore(shared.api, shared.content))) return shared.api
  await shared?.api.stop()
  shared = undefined
  const api = await startInstalledApiServer()
  shared = { api, content: await readContent(api) }
  return api
}
