/** Reads the AS numbers of a BgpConf. All other settings have no counterpart. */
import type { ConfigProblem } from '../config/config-problem.ts'
import { nameOf, parseObject } from '../config/parse/object.ts'
import { SERVED_BY_CNI } from './labels.ts'
import { BGP_CONF_NAME, bgpConfSpec } from './crd/bgp-conf.ts'
import type { BgpConfSpec } from './crd/bgp-conf.ts'
import { Notes } from './translation.ts'
import type { Translation } from './translation.ts'

/** AS numbers of the nodes. */
export interface LocalAsNumbers {
  /** Undefined: only nodes in racks have one. */
  readonly common: number | undefined
  /** By the value of the node label RACK. */
  readonly racks: ReadonlyMap<string, number>
}

export interface TranslatedBgpConf {
  readonly translation: Translation
  /** Undefined if OpenELB would not use the object. */
  readonly asNumbers: LocalAsNumbers | undefined
}

export function translateBgpConf(object: unknown): TranslatedBgpConf {
  const name = nameOf(object) ?? ''
  const notes = new Notes()
  const problems: ConfigProblem[] = []
  const conf = parseObject('BgpConf', bgpConfSpec.prefault({}), object, problems)
  notes.addProblems(problems)
  const asNumbers = conf && readAsNumbers(conf.spec)
  if (name !== BGP_CONF_NAME) {
    notes.add('ignored', 'metadata.name', `only the BgpConf ${BGP_CONF_NAME} is used`)
  } else if (conf?.labels[SERVED_BY_CNI] !== undefined) {
    const message = 'the network plugin uses the object'
    notes.add('different', `metadata.labels["${SERVED_BY_CNI}"]`, message)
  } else if (asNumbers) {
    if (asNumbers.common === undefined && asNumbers.racks.size === 0) {
      notes.add('invalid', 'spec.as', 'expected the AS number of the nodes, got none')
    } else {
      noteIgnoredFields(conf.spec, notes)
      return { translation: toTranslation(name, notes), asNumbers }
    }
  }
  return { translation: toTranslation(name, notes), asNumbers: undefined }
}

const toTranslation = (name: string, notes: Notes): Translation => ({
  kind: 'BgpConf',
  name,
  objects: [],
  notes: notes.list,
})

const readAsNumbers = ({ as, asPerRack = {} }: BgpConfSpec): LocalAsNumbers => ({
  common: as || undefined,
  racks: new Map(Object.entries(asPerRack).filter(([rack, as]) => rack !== '' && as > 0)),
})

function noteIgnoredFields(spec: BgpConfSpec, notes: Notes): void {
  const { routerId, listenPort = 0, listenAddresses = [], policy } = spec
  if (routerId) notes.add('ignored', 'spec.routerId', 'each node has its own router ID')
  const notListening =
    'no speaker listens for BGP: the router must accept the sessions that the nodes open'
  if (listenPort > 0) notes.add('ignored', 'spec.listenPort', notListening)
  if (listenAddresses.length > 0) notes.add('ignored', 'spec.listenAddresses', notListening)
  if (policy) {
    const message =
      'routing policies are not supported; communities and localPref of a BGPAdvertisement set attributes of the routes'
    notes.add('ignored', 'spec.policy', message)
  }
}
