/** Older versions of frr-k8s lack the field for asPathPrepend: the API server refuses a whole object that has it. */
import type { FrrConfigurationSpec, FrrNeighbor } from './objects.ts'

/** Returns true if this error of the API server is about the field. */
export const isAboutAsPathPrepend = (error: string): boolean =>
  error.includes('withAsPathPrepend: field not declared in schema')

export const hasAsPathPrepend = ({ bgp }: FrrConfigurationSpec): boolean =>
  (bgp?.routers ?? [])
    .flatMap(({ neighbors = [] }) => neighbors)
    .some(({ toAdvertise }) => toAdvertise?.withAsPathPrepend !== undefined)

export function withoutAsPathPrepend(spec: FrrConfigurationSpec): FrrConfigurationSpec {
  const routers = (spec.bgp?.routers ?? []).map((router) => ({
    ...router,
    neighbors: (router.neighbors ?? []).map(removeFromNeighbor),
  }))
  return { ...spec, bgp: { ...spec.bgp, routers } }
}

function removeFromNeighbor(neighbor: FrrNeighbor): FrrNeighbor {
  const { withAsPathPrepend: _, ...toAdvertise } = neighbor.toAdvertise ?? {}
  return { ...neighbor, toAdvertise }
}
