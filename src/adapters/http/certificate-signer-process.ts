/** Entry point of the process or thread of certificate-signer.ts: calls a function of x509.ts, and writes its result. */
import { buffer } from 'node:stream/consumers'
import { deserialize } from 'node:v8'
import type { SigningRequest } from './certificate-signer.ts'
import * as x509 from './x509.ts'
import type { TlsKeyPair } from './x509.ts'

const { method, options } = deserialize(await buffer(process.stdin)) as SigningRequest
const sign = x509[method] as (...options: readonly unknown[]) => Promise<TlsKeyPair>
process.stdout.write(JSON.stringify(await sign(...options)))
