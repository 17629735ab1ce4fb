/** Warns of names that no file defines, of pools that no file advertises, and of BGP without a peer. */
import * as z from 'zod'
import { labelSelector } from '../../../core/config/crd/schema.ts'
import { indexBySelectors } from '../../../core/config/label-index.ts'
import type { LabelSelector, Labels } from '../../../core/config/label-selector.ts'
import { classifyCommunity, resolveCommunity } from '../../../core/config/parse/community.ts'
import { nameOf, trimSpec } from '../../../core/config/parse/object.ts'
import { parsePool } from '../../../core/config/parse/pool.ts'
import { memoize } from '../../../core/memoize.ts'
import { idOf } from './config-problems.ts'
import { selectValues } from './field-values.ts'
import { isResolved, namespaceOf, toFindings } from './file-findings.ts'
import type { FileFinding, WrittenObject } from './file-findings.ts'
import { suggest } from './written-object.ts'

const names = z.array(z.string().catch('')).catch([])
/** Other checks report wrong types. */
const references = z.object({
  ipAddressPools: names,
  ipAddressPoolSelectors: z.array(labelSelector).catch([]),
  peers: names,
  communities: names,
  bfdProfile: z.string().catch(''),
})
const referrer = z.object({ spec: references.catch(() => references.parse({})) })
const referencesOf = memoize(({ object }: WrittenObject) => referrer.parse(trimSpec(object)).spec)

const ADVERTISEMENTS = ['L2Advertisement', 'BGPAdvertisement']

export function checkReferences(
  all: readonly WrittenObject[],
  skippedKinds: ReadonlySet<string>,
): FileFinding[] {
  const byKind = Map.groupBy(all, ({ object }) => object.kind)
  const ofKind = (kind: string) => byKind.get(kind) ?? []
  const check = (
    field: 'ipAddressPools' | 'peers' | 'communities' | 'bfdProfile',
    kind: string,
  ) => {
    const isAlias = kind === 'Community'
    const isKnown = ofKind(kind).every((it) => isResolved(it, isAlias ? 'spec' : 'metadata.name'))
    if (skippedKinds.has(kind) || !isKnown) return []
    const namesOf = (it: WrittenObject) => (isAlias ? listAliases(it) : [nameOf(it.object) ?? ''])
    const defined = ofKind(kind).flatMap(namesOf)
    const byName = Map.groupBy(
      ofKind(kind).flatMap((object) => namesOf(object).map((name) => ({ name, object }))),
      ({ name }) => name,
    )
    return all.flatMap((written) => {
      const problems = [referencesOf(written)[field]].flat().flatMap((name, i) => {
        const found = byName.get(name)?.map(({ object }) => object) ?? []
        if (name === '' || (isAlias && !needsAlias(name))) return []
        if (found.some((it) => mayBeApplied(it, written))) return []
        const what = `${isAlias ? 'Community with the alias' : kind} "${name}"`
        return {
          path: field === 'bfdProfile' ? `spec.${field}` : `spec.${field}[${i}]`,
          message: found[0]
            ? describeUnlisted(found[0], `the ${what}`)
            : `these files have no ${what}${suggest(name, defined)}`,
        }
      })
      return toFindings('warning', written, problems)
    })
  }
  const pools = ADVERTISEMENTS.some((it) => skippedKinds.has(it)) ? [] : ofKind('IPAddressPool')
  const findSelecting = indexBySelectors(ADVERTISEMENTS.flatMap(ofKind), poolSelectorsOf)
  // Files without a pool are only a part of the configuration.
  const needsPeer = !skippedKinds.has('BGPPeer') && ofKind('IPAddressPool').length > 0
  return [
    ...check('ipAddressPools', 'IPAddressPool'),
    ...check('peers', 'BGPPeer'),
    ...check('communities', 'Community'),
    ...check('bfdProfile', 'BFDProfile'),
    ...pools.flatMap((it) => checkAdvertised(it, findSelecting)),
    ...(needsPeer ? ofKind('BGPAdvertisement') : []).flatMap((it) =>
      checkHasPeer(it, ofKind('BGPPeer')),
    ),
  ]
}

/** Two files that no kustomization lists may both be applied by hand. */
const mayBeApplied = (needed: WrittenObject, user: WrittenObject): boolean =>
  !needed.isUnlisted || user.isUnlisted === true

const describeUnlisted = ({ file }: WrittenObject, what: string): string =>
  `no kustomization lists ${file}, which has ${what}: add this file to resources`

const listAliases = ({ object }: WrittenObject): string[] =>
  selectValues(trimSpec(object), 'spec.communities.name')

const needsAlias = (text: string): boolean =>
  classifyCommunity(resolveCommunity(text, new Map())) === 'alias'

/** The name of a pool as a label, with a key that no real one can have. */
const NAME = ' name'

/** An advertisement whose pools are unknown may select each one. */
function poolSelectorsOf(advertisement: WrittenObject): readonly LabelSelector[] {
  const { ipAddressPools: values, ipAddressPoolSelectors: selectors } = referencesOf(advertisement)
  const isKnown = isResolved(advertisement, 'spec.ipAddressPools', 'spec.ipAddressPoolSelectors')
  if (!isKnown || values.length + selectors.length === 0) return [{}]
  return [...selectors, { matchExpressions: [{ key: NAME, operator: 'In', values }] }]
}

function checkAdvertised(
  written: WrittenObject,
  findSelecting: (labels: Labels) => readonly WrittenObject[],
): FileFinding[] {
  const pool = parsePool(written.object, [])
  if (!pool || !isResolved(written, 'metadata.name', 'metadata.labels')) return []
  const selecting = findSelecting({ ...pool.labels, [NAME]: pool.name })
  const applied = selecting.filter((it) => mayBeApplied(it, written))
  if (applied.some((it) => mayShareNamespace(it, written))) return []
  const [other, unlisted] = [applied[0], selecting[0]]
  const message = other
    ? `${idOf(other.object)} is in namespace ${namespaceOf(other)}, and the pool in ${namespaceOf(written)}: put both in the namespace of the speakers`
    : unlisted
      ? describeUnlisted(unlisted, 'the advertisement of the pool')
      : 'no advertisement in these files selects the pool, so no node announces its addresses: add an L2Advertisement or a BGPAdvertisement'
  return toFindings('warning', written, [{ path: '', message }])
}

/** The check of names covers an advertisement that names its peers. */
function checkHasPeer(written: WrittenObject, peers: readonly WrittenObject[]): FileFinding[] {
  if (referencesOf(written).peers.length > 0 || peers.some((it) => mayBeApplied(it, written)))
    return []
  const message = peers[0]
    ? describeUnlisted(peers[0], 'the BGPPeer')
    : 'these files have no BGPPeer, so no router gets the routes: add one'
  return toFindings('warning', written, [{ path: '', message }])
}

const mayShareNamespace = (a: WrittenObject, b: WrittenObject): boolean =>
  namespaceOf(a) === namespaceOf(b) ||
  [a, b].some((it) => !namespaceOf(it) || !isResolved(it, 'metadata.namespace'))
