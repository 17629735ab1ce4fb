/** Pods behind one port of a Service. Informers keep neither their addresses nor their ports, so a trace reads the slices again. */
import * as z from 'zod'
import { parseSliceObject } from '../config/endpoint-slice.ts'
import type { Service } from '../config/model.ts'
import { formatIp, parseIp } from '../net/ip.ts'
import type { Family } from '../net/ip.ts'

export interface TracedPod {
  /** The address, if the endpoint is no pod. */
  readonly name: string
  readonly ip: string
  readonly port: number
  readonly node: string | undefined
  readonly serving: boolean
}

const slicePorts = z.object({
  ports: z.array(z.object({ name: z.string().default(''), port: z.number().nullish() })),
})

/** Returns the options that list the EndpointSlices of a Service. */
export const selectSlices = ({ namespace, name }: Pick<Service, 'namespace' | 'name'>) => ({
  namespace,
  labelSelector: `kubernetes.io/service-name=${name}`,
})

/** Also returns pods that are not ready: the rules of a node can be outdated. */
export const findPods = (slices: readonly unknown[], family: Family, portName = ''): TracedPod[] =>
  slices.flatMap((slice) => {
    const port = slicePorts.safeParse(slice).data?.ports.find((it) => it.name === portName)?.port
    const { endpoints = [] } = parseSliceObject(slice) ?? {}
    return endpoints.flatMap(({ address, pod, nodeName: node, serving }) => {
      const ip = parseIp(address)
      if (!port || ip?.family !== family) return []
      return { name: pod?.name ?? address, ip: formatIp(ip), port, node, serving }
    })
  })
