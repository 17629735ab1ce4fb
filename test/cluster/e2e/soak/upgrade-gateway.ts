/**
 * A dual-stack Service with one written IPv4 endpoint, as Cilium creates it for a Gateway. The
 * endpoint is a real pod, so the IPv4 address has the same clients as all others. kube-proxy refuses
 * connections to the IPv6 address, so only neighbor discovery shows what happens to it.
 */
import { fileURLToPath } from 'node:url'
import { parseArpEvents } from '../../../support/lab/clients/arp-timeline.ts'
import { evaluateOwnership } from '../../../support/lab/clients/ownership.ts'
import type { Ownership } from '../../../support/lab/clients/ownership.ts'
import type { Lab } from '../../../support/lab/lab.ts'
import { externalIp, serviceObject } from '../../../support/lab/product/services.ts'
import { until } from '../../../support/lab/timing/until.ts'

export const GATEWAY = 'gateway'

const WATCH = fileURLToPath(new URL('../../../bench/arp-watch.ts', import.meta.url))
const INTERVAL_MS = 10

/** The namespace has pods with the label `app=backend`. */
export async function createGateway(lab: Lab, namespace: string): Promise<void> {
  const spec = { selector: null, ipFamilyPolicy: 'RequireDualStack', ipFamilies: ['IPv4', 'IPv6'] }
  const query = ['-l', 'app=backend', '-o', 'jsonpath={.items[0].status.podIPs[*].ip}']
  const ofPod = (await lab.kubectl('-n', namespace, 'get', 'pods', ...query)).trim().split(' ')
  await lab.apply(serviceObject(namespace, GATEWAY, { spec }))
  await lab.apply({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace, name: GATEWAY, labels: { 'kubernetes.io/service-name': GATEWAY } },
    addressType: 'IPv4',
    ports: [{ name: 'http', port: 80 }],
    endpoints: [{ addresses: ofPod.filter((ip) => !ip.includes(':')) }],
  })
  await externalIp(lab, `${namespace}/${GATEWAY}`)
}

/** Sends neighbor solicitations for the address. Returns the function that ends them after one more reply. */
export function watchOwners(lab: Lab, ip: string): () => Promise<Ownership> {
  const watch = lab.spawn('client', [process.execPath, WATCH, 'eth0', ip, `${INTERVAL_MS}`])
  return async () => {
    const { length } = watch.stdout
    await until(`an answer for ${ip}`, () => watch.stdout.includes('"mac"', length))
    return evaluateOwnership(parseArpEvents(await watch.stop()), INTERVAL_MS)
  }
}
