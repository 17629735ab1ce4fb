/** Remedies of the controller's Warnings whose messages state only the facts. Events and `explain` give the same ones. */
import { MAX_MESSAGE_LENGTH, cut } from '../event-message.ts'
import { formatAdvice, parseAdvice } from './advice.ts'
import type { Fix, Remedy } from './advice.ts'
import type { KubeEvent } from './event-remedies.ts'

export interface EventWithFix extends KubeEvent {
  /** Set if the remedy depends on the facts (core/ipam/messages/waiting-remedies.ts). */
  readonly fix?: Fix
}

/** `object`: kind and name, `Service default/web`. */
type FindRemedy = (object: string) => Remedy

const correctAnnotation: FindRemedy = (it) => `correct this annotation of ${it}, or remove it`

export const WARNING_REMEDIES: Readonly<Record<string, FindRemedy>> = {
  AddressInUse: (it) => `request another address for ${it}, and exclude this one from the pool`,
  AddressShared: (it) =>
    `annotate ${it} and the others on its address with the same metallb.io/allow-shared-ip`,
  unknownAnnotation: correctAnnotation,
  invalidAnnotation: correctAnnotation,
  InvalidAnnotation: correctAnnotation,
  ForbiddenByPool: (it) =>
    `change this annotation of ${it} or that of the pool, or request another pool`,
  MixedAnnotations: (it) => `remove one of these annotations from ${it}`,
  NodeProxyUnsupported: (it) => `remove this annotation from ${it}`,
  HomeNodeRejected: () =>
    'specify a node that kubectl bellwether explain lists as eligible. If the node has just returned, wait until its hold-down has ended, and specify it again',
  StatusOverwritten: () =>
    'stop that program, or separate the load balancers by spec.loadBalancerClass: kubectl get --show-managed-fields -o yaml names it',
  AnnotationOverwritten: (it) =>
    `let the program that manages ${it} ignore these annotations, or a backup can lack its addresses`,
  UsageHigh: (it) => `add addresses to spec.addresses of ${it}, or delete unused Services`,
  ConfigurationError: (it) => `correct ${it}`,
  FieldIgnored: (it) => `correct this in ${it}, or remove it`,
}

/** With very long names, a remedy alone could fill a message. */
const MIN_TEXT_LENGTH = 100

/** Returns the message with its remedy. A long message loses its end, not the remedy. */
export function withRemedy({ type, reason, message, fix }: EventWithFix, object: string): string {
  const remedy = fix?.remedy ?? WARNING_REMEDIES[reason]?.(object)
  if (type !== 'Warning' || remedy === undefined) return message
  const advice = fix ? { text: message, remedy } : parseAdvice(message, remedy)
  if (advice.remedy !== remedy) return message
  const maxLength = Math.max(MIN_TEXT_LENGTH, MAX_MESSAGE_LENGTH - remedy.length - 2)
  return formatAdvice({ text: cut(advice.text, maxLength), remedy })
}
