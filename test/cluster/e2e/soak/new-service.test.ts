/** Part of `make soak`: kube-proxy would be too slow on a machine that is busy with other tests. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixture, installPlain, lab } from '../harness.ts'

const vips = fixture('new-service', ['172.18.17.30-172.18.17.40'], 3, installPlain)

test('soak/new-service: a client may connect as soon as a Service has its address', async () => {
  for (let i = 0; i < 5; i++) {
    const ip = await vips.expose(`early-${i}`)
    const { stdout, stderr } = await lab.exec('client', `curl -sS -m 10 http://${ip}/`)
    assert.match(stdout, /Welcome to nginx!/, `early-${i} at ${ip}: ${stdout}${stderr}`)
  }
})
