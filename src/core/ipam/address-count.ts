/** How many addresses of each family a Service has. */
import { MAX_ADDRESS_COUNT } from '../config/annotation-values.ts'
import { ADDRESS_COUNT, readAnnotation } from '../config/annotations.ts'
import type { Service } from '../config/model.ts'

export interface AddressCount {
  /** The Service gets addresses up to this number. */
  readonly min: number
  /** It keeps them up to this number, which is higher while a value is wrong. */
  readonly max: number
}

export function addressCountOf({ annotations }: Service): AddressCount {
  const count = readAnnotation(annotations, ADDRESS_COUNT) ?? 1
  return count === 'current' ? { min: 1, max: MAX_ADDRESS_COUNT } : { min: count, max: count }
}
