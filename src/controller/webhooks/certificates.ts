/** Certificates of the webhook server: checks when they must be renewed, and issues new ones. */
import { X509Certificate, createPrivateKey } from 'node:crypto'
import { createCertificate } from '../../adapters/http/certificate-signer.ts'
import type { TlsKeyPair } from '../../adapters/http/x509.ts'
import type { Log } from '../../ports/log.ts'

export interface Certificates {
  /** May also contain previous authorities, which stay trusted after a renewal. */
  readonly authority: TlsKeyPair
  readonly server: TlsKeyPair
}

const AUTHORITY_DAYS = 3650
const SERVER_DAYS = 365
const RENEW_BEFORE_MS = 90 * 86_400_000

/** Certificates that must be renewed; `all`: the authority, too. */
export type Renewal = 'none' | 'server' | 'all'

/** `names`: required DNS names of the server. Invalid certificates must be renewed. */
export function checkRenewal(
  { authority, server }: Certificates,
  names: readonly string[],
  now: Date,
): Renewal {
  const ca = parseKeyPair(authority)
  const isCurrent = (cert: X509Certificate) =>
    cert.validFromDate <= now && cert.validToDate.getTime() - now.getTime() > RENEW_BEFORE_MS
  if (!ca?.ca || !isCurrent(ca)) return 'all'
  const cert = parseKeyPair(server)
  const isValid =
    cert !== undefined &&
    isCurrent(cert) &&
    cert.verify(ca.publicKey) &&
    names.every((name) => cert.checkHost(name) !== undefined)
  return isValid ? 'none' : 'server'
}

/** Returns undefined if the certificate is invalid or does not match its key. */
function parseKeyPair({ cert, key }: TlsKeyPair): X509Certificate | undefined {
  try {
    const certificate = new X509Certificate(cert)
    return certificate.checkPrivateKey(createPrivateKey(key)) ? certificate : undefined
  } catch {
    return undefined
  }
}

/** Issues new certificates. A previous authority stays in use (`server`) or trusted (`all`). */
export async function renewCertificates(
  log: Log,
  renewal: Exclude<Renewal, 'none'>,
  previous: Certificates | undefined,
  names: readonly string[],
  now: Date,
): Promise<Certificates> {
  const authority =
    renewal === 'server' && previous
      ? previous.authority
      : withPreviousAuthority(
          await createCertificate(
            log,
            'newCertificateAuthority',
            'metallb-webhook-ca',
            now,
            AUTHORITY_DAYS,
          ),
          previous,
          now,
        )
  const days = SERVER_DAYS
  const server = await createCertificate(log, 'issueServerCertificate', authority, names, now, days)
  return { authority, server }
}

/** Appends the previous authority, unless it has expired. The first certificate signs, all are trusted. */
function withPreviousAuthority(
  authority: TlsKeyPair,
  previous: Certificates | undefined,
  now: Date,
): TlsKeyPair {
  const certificate = previous && parseKeyPair(previous.authority)
  if (!certificate || certificate.validToDate <= now) return authority
  return { ...authority, cert: `${authority.cert.trim()}\n${certificate.toString().trim()}\n` }
}
