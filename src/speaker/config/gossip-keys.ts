/** Reads the gossip keys from the mounted memberlist Secret, and reloads them when it changes. */
import { readSecretFiles, watchFiles } from '../../adapters/process/watched-files.ts'
import { compareKeys, fingerprint, loadKeys } from '../../core/wire/memberlist/keyring.ts'
import type { Keyring } from '../../core/wire/memberlist/security.ts'
import type { Log } from '../../ports/log.ts'

/** Returns the primary key first, or no keys if `directory` is ''. Throws if it is not readable. */
export const readKeys = (directory: string): Required<Keyring> =>
  loadKeys(directory === '' ? new Map() : readSecretFiles(directory))

/** Calls `changed` with each new valid set of keys. `keyring`: the keys in use. */
export function watchKeys(
  directory: string,
  keyring: Required<Keyring>,
  log: Log,
  changed: (keyring: Required<Keyring>) => void,
): { close(): void } {
  if (directory === '') return { close: () => undefined }
  return watchFiles({
    directory,
    current: keyring,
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

/** Logs the fingerprints of the legacy keys, so that users can follow a key rotation over nodes of all releases. */
export function logKeys(log: Log, { keys }: Keyring): void {
  const [primary, ...others] = keys.map(fingerprint)
  if (primary !== undefined) log.info('gossip-keys-loaded', { primary, others })
}
