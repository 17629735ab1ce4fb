/**
 * Translates the annotations of OpenELB on a Service to those of `metallb.io`, which take precedence if a user
 * sets both.
 */
import {
  ADDRESS_POOL,
  EIP_ADDRESS,
  EIP_NAME,
  LOAD_BALANCER_IPS,
  NODE_PROXY,
  OPENELB,
  checkAnnotation,
  readAnnotation,
  readAnnotationText,
} from '../config/annotations.ts'
import type { Service } from '../config/model.ts'

type Warning = NonNullable<Service['openelb']>['warnings'][number]

/** Requested value, and where the user wrote it. */
interface Source {
  readonly from: string
  readonly value: string | undefined
}

/** Returns a Service without the annotation `lb.kubesphere.io/v1alpha1` unchanged. */
export function translateOpenElbAnnotations(service: Service): Service {
  const { annotations } = service
  if (checkAnnotation(annotations, OPENELB).length > 0) return keepAddresses(service)
  if (readAnnotation(annotations, OPENELB) !== 'openelb') return service
  const warnings: Warning[] = []
  if (readAnnotation(annotations, NODE_PROXY)) {
    const message = `${NODE_PROXY} has no effect: the Service gets an address of a pool`
    warnings.push({ reason: 'NodeProxyUnsupported', message })
  }
  const pool = selectFirst(warnings, [
    { from: ADDRESS_POOL, value: readAnnotation(annotations, ADDRESS_POOL) },
    { from: EIP_NAME, value: readAnnotation(annotations, EIP_NAME) },
  ])
  const namesEip = !readAnnotation(annotations, ADDRESS_POOL)
  const { loadBalancerIP, ...others } = service
  // Releases of OpenELB differ in their precedence: the Service keeps the address that it has.
  const isCurrent = ({ value = '' }: Source) => service.ingress.includes(value)
  const isWrong = checkAnnotation(annotations, EIP_ADDRESS).length > 0
  // With a wrong annotation, the field that it took precedence over must not move the Service.
  const isFieldUsed = !isWrong || service.ingress.length === 0
  const ips = selectFirst(warnings, [
    { from: LOAD_BALANCER_IPS, value: readAnnotationText(annotations, LOAD_BALANCER_IPS) },
    ...[
      {
        from: EIP_ADDRESS,
        value: isWrong ? undefined : readAnnotationText(annotations, EIP_ADDRESS),
      },
      { from: 'spec.loadBalancerIP', value: isFieldUsed ? loadBalancerIP : undefined },
    ].sort((a, b) => Number(isCurrent(b)) - Number(isCurrent(a))),
  ])
  const protocol = readAnnotation(annotations, 'protocol.openelb.kubesphere.io/v1alpha1')
  return {
    ...others,
    annotations: {
      ...annotations,
      ...(pool !== undefined && { [ADDRESS_POOL]: pool }),
      ...(ips !== undefined && { [LOAD_BALANCER_IPS]: ips }),
    },
    openelb: { protocol, namesEip, warnings },
  }
}

/** For a wrong value: translates no request, but leaves the Service the addresses that only the rules of OpenELB allow. */
function keepAddresses(service: Service): Service {
  if (service.ingress.length === 0) return service
  const { loadBalancerIP: _, ...others } = service
  const isFieldOverridden = service.ingress.includes(
    readAnnotationText(service.annotations, EIP_ADDRESS) ?? '',
  )
  const openelb = { protocol: undefined, namesEip: false, warnings: [] }
  return { ...(isFieldOverridden ? others : service), openelb }
}

/** Returns the first value. Warns of others that differ from it. */
function selectFirst(warnings: Warning[], sources: readonly Source[]): string | undefined {
  const [first, ...others] = sources.filter(({ value }) => value)
  for (const { from, value } of others) {
    if (value === first?.value) continue
    const message = `${first?.from} "${first?.value}" takes precedence over ${from} "${value}"`
    warnings.push({ reason: 'MixedAnnotations', message })
  }
  return first?.value
}
