/** Model of the dashboard, and objects for it. */
import { DashboardModel } from '../../src/report/dashboard/dashboard-model.ts'

export const createModel = () =>
  new DashboardModel({ namespace: 'metallb-system', loadBalancerClass: undefined })

export const service = (name: string, ip?: string, spec: object = {}) => ({
  metadata: {
    name,
    namespace: 'd',
    annotations: { 'metallb.io/ip-allocated-from-pool': 'p' },
  },
  spec: { type: 'LoadBalancer', ...spec },
  status: { loadBalancer: ip === undefined ? {} : { ingress: [{ ip }] } },
})

export const readyEndpoint = (name: string, addressType = 'IPv4') => ({
  metadata: { namespace: 'd', labels: { 'kubernetes.io/service-name': name } },
  addressType,
  endpoints: [{ nodeName: 'n1' }],
})

/** Without `takeover`, the status is like MetalLB's. */
export const status = (name: string, node: string, at: string, takeover?: object) => ({
  metadata: { name: `l2-${name}-${node}`, creationTimestamp: at },
  status: {
    node,
    serviceName: name,
    serviceNamespace: 'd',
    ...(takeover && { since: at, why: 'only candidate', takeover }),
  },
})
