/** Reads the gossip keys from the mounted memberlist Secret, and reloads them when it changes. */
import { readSecretFiles, watchFiles } from '../../adapters/process/watched-files.ts'
import { compareKeys, fingerprint, loadKeys } from '../../core/wire/memberlist/keyring.ts'
import type { Log } from '../../ports/log.ts'

/** Returns the primary key first, or no keys if `directory` is ''. Throws if it is not readable. */
export const readKeys = (directory: string): readonly Uint8Array[] =>
  directory === '' ? [] : loadKeys(readSecretFiles(directory))

/** Calls `changed` with each new valid set of keys. `keys`: the keys in use. */
export function watchKeys(
  directory: string,
  keys: readonly Uint8Array[],
  log: Log,
  changed: (keys: readonly Uint8Array[]) => void,
): { close(): void } {
  if (directory === '') return { close: () => undefined }
  return watchFiles({
    directory,
    current: keys,
    read: (current) => compareKeys(current, readSecretFiles(directory)),
    use: (current) => {
      logKeys(log, current)
      changed(current)
    },
    onProblem: (reason, isNew) => {
      if (isNew) log.warn('gossip-keys-rejected', { reason })
    },
    onWatchFailed: (error) =>
      log.warn('gossip-keys-watch-failed', { error, fallback: 'polling every 30 s' }),
  })
}

/** Logs the fingerprints, so that users can follow a key rotation over all nodes. */
export function logKeys(log: Log, keys: readonly Uint8Array[]): void {
  const [primary, ...others] = keys.map(fingerprint)
  if (primary !== undefined) log.info('gossip-keys-loaded', { primary, others })
}
