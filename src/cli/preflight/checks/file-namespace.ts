/** Warns of pools outside the namespace of MetalLB, where they have no effect. */
import * as z from 'zod'
import { selectValues } from './field-values.ts'
import { isResolved, namespaceOf, toFindings } from './file-findings.ts'
import type { FileFinding, WrittenObject } from './file-findings.ts'
import { hasMarker } from './placeholders.ts'

const OUR_CHART_OR_IMAGE = /(?:^|\/)(?:metallb|bellwether)(?:$|:|\/speaker)/

export const isInstallation = (object: WrittenObject['object']): boolean =>
  /^(?:HelmRelease|HelmChart|Application|DaemonSet|MetalLB)$/.test(object.kind ?? '') &&
  selectValues(object, 'metadata.name|.*chart|.*image').some((it) => OUR_CHART_OR_IMAGE.test(it))

const text = z.string().optional().catch(undefined)
const release = z.object({ name: text, chart: text, namespace: text }).catch({})
const releases = z.array(release).catch([])
/** The files of helmfile, kustomize and Fleet. */
const withReleases = z.object({
  releases,
  helmCharts: releases,
  helm: release,
  namespace: text,
  defaultNamespace: text,
})

/** Returns the namespaces into which the file of a tool installs the chart. Undefined: the file does not name it. */
export function listReleaseNamespaces(content: unknown): (string | undefined)[] {
  const file = withReleases.safeParse(content).data
  if (!file) return []
  return [...file.releases, ...file.helmCharts, file.helm]
    .filter(({ name = '', chart = name }) => OUR_CHART_OR_IMAGE.test(chart))
    .map(({ namespace }) => file.namespace ?? namespace ?? file.defaultNamespace)
    .map((it) => (it && !hasMarker(it) ? it : undefined))
}

/** `given`: by the flag. Without it and without an installation, any namespace that is named after the program passes. */
export function checkNamespaces(
  all: readonly WrittenObject[],
  ofReleases: readonly (string | undefined)[],
  given?: string,
): FileFinding[] {
  const installations = all.filter(({ object }) => isInstallation(object))
  const expected = given
    ? [given]
    : [...new Set([...installations.map(findTargetNamespace), ...ofReleases])]
  if (expected.includes(undefined)) return []
  return all.flatMap((it) => {
    const namespace = namespaceOf(it)
    if (it.object.kind !== 'IPAddressPool' || !namespace || expected.includes(namespace)) return []
    if (expected.length === 0 && /metallb|bellwether/.test(namespace)) return []
    const message = `expected ${expected.join(' or ') || 'metallb-system'}, got ${namespace}: move the pool to the namespace of MetalLB, or set --metallb-namespace`
    return toFindings('warning', it, [{ path: 'metadata.namespace', message }])
  })
}

function findTargetNamespace(written: WrittenObject): string | undefined {
  const paths = ['spec.targetNamespace', 'spec.destination.namespace', 'metadata.namespace']
  const path = paths.find((it) => selectValues(written.object, it).length > 0)
  return path && isResolved(written, path) ? selectValues(written.object, path)[0] : undefined
}
