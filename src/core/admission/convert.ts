/**
 * Converts BGPPeers between v1beta1 and v1beta2. As in MetalLB, fields that v1beta1 does not have get lost on
 * the way there. Unlike in MetalLB, unset hold and keepalive times stay unset instead of becoming 0.
 */
import { bgpPeerSpecV1beta1 } from '../config/crd/bgp-peer.ts'
import { GROUP } from '../config/crd/build-crd.ts'

export type ConversionResult =
  | { readonly ok: true; readonly object: object }
  | { readonly ok: false; readonly problem: string }

type JsonObject = Readonly<Record<string, unknown>>

const V1BETA1 = `${GROUP}/v1beta1`
const V1BETA2 = `${GROUP}/v1beta2`
const V1BETA1_FIELDS = Object.keys(bgpPeerSpecV1beta1.shape)
const CONVERSIONS = new Map([
  [`${V1BETA1} to ${V1BETA2}`, toV1beta2Spec],
  [`${V1BETA2} to ${V1BETA1}`, toV1beta1Spec],
])

/** `object`: a BGPPeer that the API server has validated. `apiVersion`: the desired version. */
export function convertBgpPeer(object: unknown, apiVersion: string): ConversionResult {
  if (!isObject(object) || object['kind'] !== 'BGPPeer') {
    return { ok: false, problem: `expected a BGPPeer, got ${readText(object, 'kind')}` }
  }
  if (object['apiVersion'] === apiVersion) return { ok: true, object }
  const direction = `${readText(object, 'apiVersion')} to ${apiVersion}`
  const convertSpec = CONVERSIONS.get(direction)
  if (!convertSpec) {
    const problem = `expected a conversion between ${V1BETA1} and ${V1BETA2}, got ${direction}`
    return { ok: false, problem }
  }
  const spec = object['spec']
  return {
    ok: true,
    object: { ...object, apiVersion, ...(isObject(spec) && { spec: convertSpec(spec) }) },
  }
}

/** Drops port 0, which means the default port in v1beta1 and is invalid in v1beta2. */
function toV1beta2Spec({ peerPort, ...rest }: JsonObject): JsonObject {
  return peerPort === undefined || peerPort === 0 ? rest : { ...rest, peerPort }
}

/** Adds empty values for fields that v1beta1 requires and v1beta2 does not. */
function toV1beta1Spec(spec: JsonObject): JsonObject {
  const fields = Object.entries(spec).filter(([field]) => V1BETA1_FIELDS.includes(field))
  return { peerASN: 0, peerAddress: '', ...Object.fromEntries(fields) }
}

const readText = (object: unknown, field: string): string =>
  isObject(object) && typeof object[field] === 'string' ? object[field] : 'none'

const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
