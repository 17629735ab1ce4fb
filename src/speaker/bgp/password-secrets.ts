/**
 * Watches the Secrets with the passwords of BGPPeers, each by its name: the speaker reads no other Secret, and
 * its permissions can be limited to these names.
 */
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { KubeObject, Store } from '../../ports/cluster.ts'
import { SECRETS } from '../../ports/resources.ts'

/** A Secret that has not been listed by then counts as missing, for example without permission to read it. */
const LIST_TIMEOUT_MS = 3000

interface WatchedSecret {
  readonly store: Store
  readonly stop: AbortController
  readonly deadline: number
}

/**
 * Returns a function that watches only the named Secrets, and returns those that exist; undefined if some are not listed yet.
 * `onChange`: call it again.
 */
export function watchPasswordSecrets(
  { cluster, clock, signal }: ClusterDeps,
  namespace: string,
  onChange: () => void,
): (names: ReadonlySet<string>) => readonly KubeObject[] | undefined {
  const watched = new Map<string, WatchedSecret>()
  const timer = new DeadlineTimer(clock, onChange)
  const watch = (name: string): WatchedSecret => {
    const stop = new AbortController()
    const store = cluster.watch(
      SECRETS,
      { namespace, fieldSelector: `metadata.name=${name}` },
      (_, { synced }) => synced && onChange(),
      AbortSignal.any([stop.signal, signal]),
    )
    return { store, stop, deadline: clock.now() + LIST_TIMEOUT_MS }
  }
  return (names) => {
    for (const [name, { stop }] of watched) {
      if (names.has(name)) continue
      stop.abort()
      watched.delete(name)
    }
    for (const name of names) if (!watched.has(name)) watched.set(name, watch(name))
    const secrets = [...watched.values()]
    const now = clock.now()
    const pending = secrets.find(({ store, deadline }) => !store.synced && deadline > now)
    timer.set(pending?.deadline ?? Infinity)
    return pending ? undefined : secrets.flatMap(({ store }) => [...store.objects.values()])
  }
}
