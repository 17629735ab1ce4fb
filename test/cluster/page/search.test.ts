/** Tests the search of the dashboard in Chromium. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SegmentObjects } from './segment-objects.ts'
import { addPool, addService } from './shop-segment.ts'
import { withPage } from './with-page.ts'

const requesting = (loadBalancerIP: string) => ({ clusterIPs: ['10.96.0.1'], loadBalancerIP })

/** The Services that users look for come last by name. */
async function similarServices(objects: SegmentObjects): Promise<void> {
  await objects.node('node-1')
  await objects.install('node-1')
  await addPool(objects, 'lan', ['172.18.0.0/24', '2001:db8::/64'])
  const add = (key: string, ...ips: string[]) =>
    addService(objects, key, { ips, owners: ['node-1'] })
  for (let i = 101; i <= 108; i++) await add(`a/web-${i}`, `172.18.0.${i}`)
  await add('a/other', '172.18.0.200', '2001:db8::100')
  await add('z/web', '172.18.0.10', '2001:db8::10')
  await add('z/mail', '172.18.0.20')
  const request = (key: string, ip: string) =>
    addService(objects, key, { ips: [], owners: [], pods: ['node-1'], spec: requesting(ip) })
  await request('y/typo', '172.19.0.30')
  await request('y/late', '172.18.0.108')
}

const FIRST_SIX = [101, 102, 103, 104, 105, 106].map((i) => `a/web-${i}`)

const CASES: Readonly<Record<string, readonly (readonly [string, readonly string[]])[]>> = {
  'a complete address finds only its Service': [
    ['172.18.0.10', ['z/web']],
    ['172.18.0.20', ['z/mail']],
    ['172.18.0.2', []],
    ['2001:db8::10', ['z/web']],
    ['172.18.0.', ['y/late', 'a/other', ...FIRST_SIX.slice(0, 4)]],
    ['2001:db8::', ['a/other', 'z/web']],
  ],
  'an address can be pasted with a port, with a prefix length, or in a URL': [
    '172.18.0.10:80',
    'http://172.18.0.10/',
    'https://172.18.0.10:8443/a?b=172.18.0.20',
    '172.18.0.10/32',
    '[2001:db8::10]:80',
    'http://[2001:db8::10]/',
    '2001:0DB8:0:0::10/128',
  ].map((query) => [query, ['z/web']]),
  'an address or a name can be pasted with quotes, or with the punctuation of a sentence': [
    '172.18.0.10.',
    '"172.18.0.10"',
    "'172.18.0.10',",
    '“172.18.0.10”.',
    '(172.18.0.10);',
    '["172.18.0.10"]',
    '`2001:db8::10`',
    '2001:db8::10.',
    '"z/web":',
  ].map((query) => [query, ['z/web']]),
  'a pending Service is found by its state, and by its requested address after the holder': [
    ['pending', ['y/late', 'y/typo']],
    ['172.19.0.30', ['y/typo']],
    ['172.19.', ['y/typo']],
    ['172.18.0.108', ['a/web-108', 'y/late']],
  ],
  'a complete name comes first': [['web', ['z/web', ...FIRST_SIX.slice(0, 5)]]],
}

for (const [name, cases] of Object.entries(CASES)) {
  test(`page/search: ${name}`, async () => {
    await withPage(similarServices, {}, async (page) => {
      for (const [query, expected] of cases) {
        await page.locator('#search').fill('')
        await page.locator('.results').waitFor({ state: 'detached' })
        await page.locator('#search').fill(query)
        await page.locator('.results').waitFor()
        assert.deepEqual(await page.locator('.results b').allInnerTexts(), expected, query)
      }
    })
  })
}
