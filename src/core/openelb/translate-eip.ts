/** Translates an Eip to an IPAddressPool and its advertisement. */
import {
  annotationPath,
  describeAnnotationProblem,
  findAnnotationProblems,
} from '../config/annotation-problems.ts'
import { readAnnotation } from '../config/annotations.ts'
import type { ConfigProblem } from '../config/config-problem.ts'
import { nameOf, parseObject } from '../config/parse/object.ts'
import type { ParsedObject } from '../config/parse/object.ts'
import { parseRange } from '../net/ip-range.ts'
import { ADDRESS_BITS, formatIp, parseIp } from '../net/ip.ts'
import { SERVED_BY_CNI } from './labels.ts'
import { eipSpec } from './crd/eip.ts'
import type { EipSpec } from './crd/eip.ts'
import { Notes } from './translation.ts'
import type { TranslatedObject, Translation } from './translation.ts'

type Eip = ParsedObject<EipSpec>

/** `object`: an Eip of v1alpha1 or v1alpha2. */
export function translateEip(object: unknown): Translation {
  const notes = new Notes()
  const problems: ConfigProblem[] = []
  const eip = parseObject('Eip', eipSpec, object, problems)
  notes.addProblems(problems)
  for (const problem of findAnnotationProblems('Eip', eip?.annotations ?? {})) {
    const message = `${problem.key}: ${describeAnnotationProblem(problem)}`
    notes.add('ignored', annotationPath(problem.key), message)
  }
  const address = eip && toPoolAddress(eip.spec.address, notes)
  const objects =
    eip && address !== undefined
      ? [buildPool(eip, address, notes), ...buildAdvertisement(eip, notes)]
      : []
  return { kind: 'Eip', name: nameOf(object) ?? '', objects, notes: notes.list }
}

/** Returns a prefix or a range. An address alone, which a pool does not accept, becomes a prefix. */
function toPoolAddress(text: string, notes: Notes): string | undefined {
  const ip = parseIp(text)
  if (ip) return `${formatIp(ip)}/${ADDRESS_BITS[ip.family]}`
  const range = parseRange(text)
  if (range.ok) return text
  notes.add('invalid', 'spec.address', `invalid eip address format: ${range.problem}`)
  return undefined
}

export const isDefaultEip = ({ annotations }: Pick<Eip, 'annotations'>): boolean =>
  readAnnotation(annotations, 'eip.openelb.kubesphere.io/is-default-eip') ?? false

function buildPool(eip: Eip, address: string, notes: Notes): TranslatedObject {
  const { disable = false, namespaces = [], namespaceSelector } = eip.spec
  const isDefault = isDefaultEip(eip)
  const isBound = namespaces.length > 0 || namespaceSelector !== undefined
  const path = namespaces.length > 0 ? 'spec.namespaces' : 'spec.namespaceSelector'
  if (disable) {
    const message = 'Services that request the pool or one of its addresses still get one'
    notes.add('converted', 'spec.disable', message, 'spec.autoAssign')
  } else if (!isDefault && !isBound) {
    const message = 'only Services that request the pool or one of its addresses get one'
    notes.add('converted', '', message, 'spec.autoAssign')
  }
  if (isBound && isDefault) {
    notes.add('different', path, 'the default Eip serves all namespaces alike')
  } else if (isBound) {
    const message =
      'Services of other namespaces cannot get an address, even if they request the pool'
    notes.add('converted', path, message, 'spec.serviceAllocation')
  }
  return {
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: eip.name },
    spec: {
      addresses: [address],
      autoAssign: !disable && (isDefault || isBound),
      ...(isBound && !isDefault && { serviceAllocation: buildServiceAllocation(eip.spec) }),
    },
  }
}

function buildServiceAllocation({ priority = 0, namespaces = [], namespaceSelector }: EipSpec) {
  return {
    // In OpenELB, 0 comes first. In a pool, it comes last.
    priority: priority < 0 ? priority : priority + 1,
    ...(namespaces.length > 0 && { namespaces: [...new Set(namespaces)] }),
    ...(namespaceSelector && { namespaceSelectors: [{ matchLabels: namespaceSelector }] }),
  }
}

function buildAdvertisement({ name, labels, spec }: Eip, notes: Notes): TranslatedObject[] {
  if (labels[SERVED_BY_CNI] !== undefined) {
    const message = 'no advertisement: the network plugin announces the addresses'
    notes.add('different', `metadata.labels["${SERVED_BY_CNI}"]`, message)
    return []
  }
  const { protocol = 'bgp', interface: device = '' } = spec
  const build = (kind: TranslatedObject['kind'], fields: object): TranslatedObject[] => [
    {
      apiVersion: 'metallb.io/v1beta1',
      kind,
      metadata: { name },
      spec: { ipAddressPools: [name], ...fields },
    },
  ]
  if (protocol === 'bgp') return build('BGPAdvertisement', {})
  if (protocol === 'vip') {
    const message =
      'announced by ARP and NDP like layer2; no interface has the address, so that ping works only with the connection filter'
    notes.add('different', 'spec.protocol', message, 'spec.ipAddressPools')
  }
  const anyInterface = device === '' || device.startsWith('can_reach:')
  if (device !== '' && anyInterface) {
    const message = 'announced on every suitable interface'
    notes.add('different', 'spec.interface', message, 'spec.ipAddressPools')
  }
  return build('L2Advertisement', anyInterface ? {} : { interfaces: [device] })
}
