/** Debian's Chromium, controlled by Playwright. Requests to other servers are errors. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import type { BrowserContext, Page } from 'playwright-core'
import { ensurePackages } from '../../../tools/host/packages.ts'

const CHROMIUM = '/usr/bin/chromium'

export interface WindowOptions {
  readonly width?: number
  readonly height?: number
  readonly dark?: boolean
  readonly reducedMotion?: boolean
}

export interface BrowserWindow {
  readonly page: Page
  /** Returns script errors, violations of the content security policy, and requests to other servers. */
  errors(): Promise<readonly string[]>
  close(): Promise<void>
}

const TIMEOUT_MS = 180_000
const ARGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

export async function openWindow(url: string, options: WindowOptions = {}): Promise<BrowserWindow> {
  if (!existsSync(CHROMIUM)) await ensurePackages(['chromium'])
  const { width = 1280, height = 900, dark = false, reducedMotion = false } = options
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-chromium-'))
  const context: BrowserContext = await chromium.launchPersistentContext(folder, {
    executablePath: CHROMIUM,
    args: ARGS,
    viewport: { width, height },
    colorScheme: dark ? 'dark' : 'light',
    reducedMotion: reducedMotion ? 'reduce' : 'no-preference',
    locale: 'en-GB',
    timezoneId: 'UTC',
    timeout: TIMEOUT_MS,
  })
  context.setDefaultTimeout(TIMEOUT_MS)
  const errors: string[] = []
  context.on('request', (request) => {
    if (!request.url().startsWith(url)) errors.push(`request to ${request.url()}`)
  })
  const page = context.pages()[0] ?? (await context.newPage())
  page.on('pageerror', (error) => errors.push(`error: ${error.message}`))
  await page.addInitScript(
    "globalThis.refused = []; addEventListener('securitypolicyviolation', (it) => refused.push(`refused: ${it.violatedDirective} ${it.blockedURI}`))",
  )
  await page.goto(url)
  return {
    page,
    errors: async () => [...errors, ...(await page.evaluate<string[]>('refused'))],
    async close() {
      await context.close()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
