/**
 * Answers the requests of the API server to the webhooks: AdmissionReview (admission.k8s.io/v1) and
 * ConversionReview (apiextensions.k8s.io/v1). Paths and kinds are MetalLB's (internal/k8s/webhooks), except for Services.
 */
import * as z from 'zod'
import { nameOf } from '../config/parse/object.ts'
import { admit, toResult } from './admit.ts'
import type { AdmissionRequest, AdmissionResult } from './admit.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'
import { convertBgpPeer } from './convert.ts'
import { findServiceWarnings } from './service-warnings.ts'

export const CONVERT_PATH = '/convert'
/** Path for all kinds of OpenELB (core/openelb/admit.ts). */
export const OPENELB_PATH = '/validate-network-kubesphere-io-v1alpha2'

export const VALIDATING_PATHS: Readonly<Record<string, ValidatedKind | 'Service'>> = {
  '/validate-metallb-io-v1beta1-ipaddresspool': 'IPAddressPool',
  '/validate-metallb-io-v1beta1-l2advertisement': 'L2Advertisement',
  '/validate-metallb-io-v1beta1-bgpadvertisement': 'BGPAdvertisement',
  '/validate-metallb-io-v1beta1-community': 'Community',
  '/validate-metallb-io-v1beta1-bfdprofile': 'BFDProfile',
  '/validate-metallb-io-v1beta2-bgppeer': 'BGPPeer',
  '/validate--v1-service': 'Service',
}

const admissionReview = z.object({
  apiVersion: z.literal('admission.k8s.io/v1'),
  kind: z.literal('AdmissionReview'),
  request: z.object({
    uid: z.string(),
    kind: z.object({ kind: z.string() }).optional(),
    operation: z.enum(['CREATE', 'UPDATE', 'DELETE']),
    name: z.string().default(''),
    namespace: z.string().default(''),
    // null for DELETE.
    object: z.unknown(),
    // null for CREATE.
    oldObject: z.unknown(),
  }),
})

const conversionReview = z.object({
  apiVersion: z.literal('apiextensions.k8s.io/v1'),
  kind: z.literal('ConversionReview'),
  request: z.object({
    uid: z.string(),
    desiredAPIVersion: z.string(),
    objects: z.array(z.unknown()),
  }),
})

/** `review`: body of the response. `summary`: for the log. `problem`: why the request is invalid. */
export type ReviewResult<T> =
  | { readonly ok: true; readonly review: object; readonly summary: T }
  | { readonly ok: false; readonly problem: string }

export interface AdmissionSummary extends AdmissionResult {
  /** `IPAddressPool/first`. */
  readonly object: string
  readonly operation: string
}

export function reviewAdmission(
  path: string,
  body: unknown,
  existing: ClusterObjects,
  namespace: string,
): ReviewResult<AdmissionSummary> {
  const kind = Object.hasOwn(VALIDATING_PATHS, path) ? VALIDATING_PATHS[path] : undefined
  if (!kind) return { ok: false, problem: `no webhook at ${path}` }
  const admitObject = (request: AnyRequest): AdmissionResult =>
    kind === 'Service'
      ? toResult([], findServiceWarnings(request.object))
      : admit({ ...request, kind }, existing, namespace)
  return answerReview(body, admitObject, kind)
}

/** Request for an object of any kind. */
type AnyRequest = Omit<AdmissionRequest, 'kind'> & { readonly kind: string }

/**
 * Parses an AdmissionReview and answers it. `admitObject` returns undefined for a kind that it does not know. `kind`:
 * absent: the kind in the request.
 */
export function answerReview(
  body: unknown,
  admitObject: (request: AnyRequest) => AdmissionResult | undefined,
  kind?: string,
): ReviewResult<AdmissionSummary> {
  const parsed = admissionReview.safeParse(body)
  if (!parsed.success) return { ok: false, problem: z.prettifyError(parsed.error) }
  const { apiVersion, request } = parsed.data
  const name = request.name || nameOf(request.object) || nameOf(request.oldObject) || '?'
  const kindName = kind ?? request.kind?.kind ?? '?'
  const result = admitObject({ ...request, kind: kindName, name })
  if (!result) return { ok: false, problem: `no webhook for the kind ${kindName}` }
  const { allowed, message, warnings } = result
  const response = {
    uid: request.uid,
    allowed,
    ...(allowed ? {} : { status: { code: 403, message } }),
    ...(warnings.length > 0 && { warnings }),
  }
  return {
    ok: true,
    review: { apiVersion, kind: 'AdmissionReview', response },
    summary: { ...result, object: `${kindName}/${name}`, operation: request.operation },
  }
}

export function reviewConversion(body: unknown): ReviewResult<{ readonly problems: string[] }> {
  const parsed = conversionReview.safeParse(body)
  if (!parsed.success) return { ok: false, problem: z.prettifyError(parsed.error) }
  const { apiVersion, kind, request } = parsed.data
  const results = request.objects.map((object) => convertBgpPeer(object, request.desiredAPIVersion))
  const problems = results.flatMap((result) => (result.ok ? [] : result.problem))
  const response = {
    uid: request.uid,
    convertedObjects:
      problems.length > 0 ? [] : results.map((result) => result.ok && result.object),
    result:
      problems.length > 0
        ? { status: 'Failure', message: problems.join('; ') }
        : { status: 'Success' },
  }
  return { ok: true, review: { apiVersion, kind, response }, summary: { problems } }
}
