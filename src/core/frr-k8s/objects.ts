/** Objects of frr-k8s (frrk8s.metallb.io/v1beta1): only the fields that Bellwether writes or reads. */
import * as z from 'zod'
import { toObjectName } from '../config/fit-name.ts'

/** Name of the FRRConfiguration of a node, as in MetalLB. */
export const frrConfigurationName = (node: string): string => toObjectName(`metallb-${node}`)

/** Labels of the FRRConfigurations that Bellwether writes. */
export const MANAGED_BY = { 'app.kubernetes.io/managed-by': 'bellwether' } as const

const prefixes = z.array(z.string()).default([])

const neighbor = z.object({
  address: z.string().optional(),
  /** Replaces `address` in an unnumbered session. */
  interface: z.string().optional(),
  port: z.number().optional(),
  asn: z.number().optional(),
  dynamicASN: z.string().optional(),
  localASN: z.number().optional(),
  sourceaddress: z.string().optional(),
  /** Secret in the namespace of frr-k8s. */
  passwordSecret: z.object({ name: z.string() }).optional(),
  holdTime: z.string().optional(),
  keepaliveTime: z.string().optional(),
  connectTime: z.string().optional(),
  ebgpMultiHop: z.boolean().default(false),
  enableGracefulRestart: z.boolean().default(false),
  dualStackAddressFamily: z.boolean().default(false),
  bfdProfile: z.string().optional(),
  toAdvertise: z
    .object({
      allowed: z.object({ prefixes }).prefault({}),
      withCommunity: z.array(z.object({ community: z.string(), prefixes })).default([]),
      withLocalPref: z.array(z.object({ localPref: z.number(), prefixes })).default([]),
      withAsPathPrepend: z.array(z.object({ asPathPrepend: z.number(), prefixes })).default([]),
    })
    .prefault({}),
})

const bfdProfile = z.object({
  name: z.string(),
  receiveInterval: z.number().optional(),
  transmitInterval: z.number().optional(),
  detectMultiplier: z.number().optional(),
  echoInterval: z.number().optional(),
  echoMode: z.boolean().optional(),
  passiveMode: z.boolean().optional(),
  minimumTtl: z.number().optional(),
})

/** The API server adds the same defaults. */
export const frrConfigurationSpec = z.object({
  nodeSelector: z
    .object({ matchLabels: z.record(z.string(), z.string()).default({}) })
    .prefault({}),
  bgp: z
    .object({
      routers: z
        .array(
          z.object({
            asn: z.number(),
            id: z.string().optional(),
            vrf: z.string().optional(),
            neighbors: z.array(neighbor).default([]),
            prefixes,
          }),
        )
        .default([]),
      bfdProfiles: z.array(bfdProfile).default([]),
    })
    .prefault({}),
})

/** Written without the default values, which older versions of the CRD do not know. */
export type FrrConfigurationSpec = z.input<typeof frrConfigurationSpec>
export type FrrNeighbor = z.input<typeof neighbor>
export type FrrBfdProfile = z.input<typeof bfdProfile>

/** Labels of a BGPSessionState. */
export const SESSION_NODE_LABEL = 'frrk8s.metallb.io/node'

export const bgpSessionState = z.object({
  status: z
    .object({
      /** IPv4 address, IPv6 address with all digits and `-` instead of `:`, or interface. */
      peer: z.string().default(''),
      vrf: z.string().default(''),
      /** State of FRR, such as `Established` or `Active`. */
      bgpStatus: z.string().default(''),
      /** `N/A` without BFD. */
      bfdStatus: z.string().default('N/A'),
    })
    .prefault({}),
})

export type BgpSessionStateStatus = z.infer<typeof bgpSessionState>['status']

/** One for each node, with its name. The results are `success` or an error. */
export const frrNodeState = z.object({
  status: z
    .object({
      lastConversionResult: z.string().default(''),
      lastReloadResult: z.string().default(''),
    })
    .prefault({}),
})

export type FrrNodeStatus = z.infer<typeof frrNodeState>['status']
