import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { TokenBucket } from './token-bucket.ts'

test('core/token-bucket: holds `burst` tokens and refills one per interval', () => {
  const bucket = new TokenBucket(100, 5)
  assert.equal(bucket.available(1000), 5)
  bucket.take(1000, 5)
  assert.equal(bucket.available(1000), 0)
  assert.equal(bucket.readyAt, 1010)
  assert.equal(bucket.available(1010), 1)
  assert.equal(bucket.available(90_000), 5)
})

test('core/token-bucket: tokens taken in advance delay the next one', () => {
  const bucket = new TokenBucket(100, 5)
  bucket.take(0, 8)
  assert.equal(bucket.readyAt, 40)
})

test('core/token-bucket: an infinite rate has no limit', () => {
  const bucket = new TokenBucket(Infinity, 5)
  bucket.take(0, 1e6)
  assert.equal(bucket.available(0), Infinity)
  assert.ok(bucket.readyAt <= 0)
})

test('core/token-bucket: never yields more than `burst` and the tokens refilled since', async () => {
  const steps = fc.array(fc.nat(500), { minLength: 1, maxLength: 200 })
  await fc.assert(
    fc.property(steps, fc.integer({ min: 1, max: 5000 }), (pauses, perSecond) => {
      const bucket = new TokenBucket(perSecond, 20)
      let [now, taken] = [0, 0]
      for (const pause of pauses) {
        now += pause
        const tokens = bucket.available(now)
        bucket.take(now, tokens)
        taken += tokens
        assert.ok(taken <= 20 + (now * perSecond) / 1000 + 1e-6)
      }
    }),
  )
})
