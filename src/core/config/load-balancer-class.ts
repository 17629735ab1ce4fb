/** Texts for a Service whose class Bellwether does not serve. */
import type { Remedy } from '../reasons/advice.ts'

/**
 * Returns why Bellwether does not serve a Service: `example.com/nginx: Bellwether serves only …`. `requested`: its
 * spec.loadBalancerClass; `served`: that of --lb-class.
 */
export const describeOtherClass = (
  requested: string | undefined,
  served: string | undefined,
): string =>
  served === undefined
    ? `${requested ?? ''}: Bellwether serves only Services without a class (no --lb-class)`
    : `${requested ?? 'none'}: Bellwether serves only class ${served} (--lb-class)`

/** Returns the remedy for Services that have their address from before a change of --lb-class. */
export function fixLeftBehind(
  subject: string,
  requested: string | undefined,
  served: string | undefined,
): Remedy {
  const recreate = `recreate ${subject} ${served === undefined ? 'without a class' : `with spec.loadBalancerClass: ${served}`}: the field is immutable`
  return requested === undefined
    ? `remove --lb-class, or ${recreate}`
    : `set --lb-class=${requested}, or ${recreate}`
}
