/**
 * Compares SBOMs with the databases of known vulnerabilities, and lists the components that have some: packages by OSV,
 * Node.js by its own database. It fails only for a vulnerability that has a fix.
 *
 *   node tools/audit.ts SBOM…
 */
import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { NODE_DATABASE, nodeVulnerabilities, readNodeDatabase } from './node-vulnerabilities.ts'

interface Component {
  readonly name: string
  readonly version: string
  readonly type?: string
  readonly purl?: string
}
type Fetch = (url: string, options: RequestInit) => Promise<Response>

interface Vulnerability {
  /** `libc6 2.36-9`. */
  readonly component: string
  readonly id: string
  readonly hasFix: boolean
}

const PACKAGE_DATABASE = 'https://api.osv.dev/v1/query'

const Range = z.object({ events: z.array(z.object({ fixed: z.string().optional() })) })
const Affected = z.object({
  package: z.object({ ecosystem: z.string(), name: z.string() }).optional(),
  ranges: z.array(Range).default([]),
})
const Advisory = z.object({ id: z.string(), affected: z.array(Affected).default([]) })
const Page = z.object({
  vulns: z.array(Advisory).default([]),
  next_page_token: z.string().optional(),
})

export async function vulnerable(sboms: readonly string[], fetch: Fetch): Promise<Vulnerability[]> {
  const components = sboms.flatMap(
    (text) => (JSON.parse(text) as { components: Component[] }).components,
  )
  const isNode = ({ type, name }: Component) => type === 'platform' && name === 'node'
  const found = await Promise.all([
    packages(components, fetch),
    node(new Set(components.filter(isNode).map(({ version }) => version)), fetch),
  ])
  return found.flat()
}

/** Returns the package as OSV names it. Without the release of Debian, the advisories of all its releases would match. */
function identify({ name, version, purl = '' }: Component) {
  if (!purl.startsWith('pkg:deb/')) return { package: { ecosystem: 'npm', name }, version }
  const qualifiers = new URL(purl).searchParams
  const [source = name, sourceVersion = version] = qualifiers.get('upstream')?.split('@') ?? []
  const ecosystem = qualifiers.get('distro')?.replace('debian-', 'Debian:') ?? 'Debian'
  return { package: { ecosystem, name: source }, version: sourceVersion }
}

async function readAdvisories(query: object, fetch: Fetch): Promise<z.infer<typeof Advisory>[]> {
  const options = { method: 'POST', body: JSON.stringify(query) }
  const page = Page.parse(await (await request(PACKAGE_DATABASE, fetch, options)).json())
  if (!page.next_page_token) return page.vulns
  return [
    ...page.vulns,
    ...(await readAdvisories({ ...query, page_token: page.next_page_token }, fetch)),
  ]
}

async function packages(components: readonly Component[], fetch: Fetch): Promise<Vulnerability[]> {
  const byUrl = new Map(components.flatMap((it) => (it.purl === undefined ? [] : [[it.purl, it]])))
  const found: Vulnerability[] = []
  for (const component of byUrl.values()) {
    const query = identify(component)
    const { ecosystem, name } = query.package
    for (const { id, affected } of await readAdvisories(query, fetch)) {
      const hasFix = affected
        .filter((it) => it.package?.name === name && it.package.ecosystem.startsWith(ecosystem))
        .some(({ ranges }) => ranges.some(({ events }) => events.some((it) => it.fixed)))
      found.push({ component: `${component.name} ${component.version}`, id, hasFix })
    }
  }
  return found
}

/** Node.js publishes a vulnerability together with its fix. */
async function node(versions: ReadonlySet<string>, fetch: Fetch): Promise<Vulnerability[]> {
  if (versions.size === 0) throw new Error('expected an SBOM of the image, got one without Node.js')
  const database = readNodeDatabase(await (await request(NODE_DATABASE, fetch)).bytes())
  return [...versions].flatMap((it) =>
    nodeVulnerabilities(it, database).map((id) => ({ component: `node ${it}`, id, hasFix: true })),
  )
}

async function request(url: string, fetch: Fetch, options: RequestInit = {}): Promise<Response> {
  const signal = AbortSignal.timeout(60_000)
  const response = await fetch(url, { ...options, signal }).catch((error: unknown) => {
    throw new Error(
      `the database of vulnerabilities does not respond at ${url}: run this with internet access`,
      { cause: error },
    )
  })
  if (!response.ok) throw new Error(`${url}: ${response.status}`)
  return response
}

if (import.meta.main) {
  try {
    const found = await vulnerable(
      process.argv.slice(2).map((file) => readFileSync(file, 'utf8')),
      fetch,
    )
    const lines = found.map((it) => `${it.component}: ${it.id}${it.hasFix ? '' : ' (no fix yet)'}`)
    console.log(lines.join('\n') || 'no known vulnerabilities')
    process.exitCode = found.some(({ hasFix }) => hasFix) ? 1 : 0
  } catch (error) {
    console.error(error instanceof Error ? error.message : error)
    process.exitCode = 2
  }
}
