/** The collections that users can make large, each with its size in the goal. scenarios.ts has their steps. */
export const DIMENSIONS = {
  tenants: { size: 3000, title: 'tenants, each with namespace, pool, advertisement and Service' },
  'bgp-tenants': { size: 3000, title: 'tenants as before, but with a BGPAdvertisement' },
  bgp: { size: 500, title: 'BGP nodes, two peers for each 20, and 100 Services' },
  routes: { size: 5000, title: 'Services that one node announces by BGP, to two peers' },
  shared: { size: 1000, title: 'Services on one address' },
  conflicts: {
    size: 1000,
    title: 'Services on one address, half of which get another sharing key',
  },
  pool: { size: 5000, title: 'Services in one pool' },
  pending: { size: 5000, title: 'pending Services of a full pool' },
  others: { size: 5000, title: 'Services that are no LoadBalancers' },
} as const

export type Dimension = keyof typeof DIMENSIONS
