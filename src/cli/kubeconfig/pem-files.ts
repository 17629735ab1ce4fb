/** Checks the format of certificates and keys: the errors of OpenSSL name neither the file nor the remedy. */
import { readFileSync } from 'node:fs'
import type { KubeConfig } from '@kubernetes/client-node'

/** Returns a message for each certificate or key of the current context that is not PEM, which kubectl also demands. */
export function findOtherFormats(config: KubeConfig): string[] {
  const [cluster, user] = [config.getCurrentCluster(), config.getCurrentUser()]
  const sources = [
    ['certificate-authority', 'x509', cluster?.caFile, cluster?.caData],
    ['client-certificate', 'x509', user?.certFile, user?.certData],
    ['client-key', 'pkey', user?.keyFile, user?.keyData],
  ] as const
  return sources.flatMap(([field, command, file, data = '']) => {
    const content = file ? readIfPossible(file) : Buffer.from(data, 'base64')
    if (content.length === 0 || content.includes('-----BEGIN ')) return []
    const place = file ? `${field} ${file}` : `${field}-data of the kubeconfig`
    return `${place}: expected PEM, which starts with -----BEGIN; convert DER with: openssl ${command} -inform der -in FILE`
  })
}

/** The error of the request names a file that cannot be read. */
function readIfPossible(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch {
    return Buffer.alloc(0)
  }
}
