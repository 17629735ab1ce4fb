/**
 * Before Kubernetes 1.34.3, an admission policy can fail the requests that it matches, of all users, in namespaces that are
 * new. So ours match only what the controller or the speakers may write.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { parseAllDocuments } from 'yaml'

interface Match {
  readonly namespaceSelector?: { readonly matchLabels: Readonly<Record<string, string>> }
  readonly resourceRules?: readonly { readonly resources: readonly string[] }[]
  readonly excludeResourceRules?: readonly { readonly resources: readonly string[] }[]
}

interface Policy {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly spec: {
    readonly policyName?: string
    readonly matchConstraints?: Match
    readonly matchResources?: Match
  }
}

const CLUSTER_SCOPED = ['validatingwebhookconfigurations', 'customresourcedefinitions']

const resourcesOf = (rules: Match['resourceRules'] = []) => rules.flatMap((it) => it.resources)

/** Returns the kinds that the policies of a file match in all namespaces. */
function matchedEverywhere(file: string): string[] {
  const text = readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')
  const objects = parseAllDocuments(text).map((it) => it.toJS() as Policy)
  const bindings = objects.filter((it) => it.kind === 'ValidatingAdmissionPolicyBinding')
  assert.ok(bindings.length > 0)
  return bindings.flatMap(({ spec: { policyName, matchResources = {} } }) => {
    const policy = objects.find(
      (it) => it.kind === 'ValidatingAdmissionPolicy' && it.metadata.name === policyName,
    )
    const { namespaceSelector, resourceRules, excludeResourceRules } = matchResources
    if (namespaceSelector) {
      const own = { 'kubernetes.io/metadata.name': 'metallb-system' }
      assert.deepEqual(namespaceSelector.matchLabels, own)
      return []
    }
    const excluded = [...resourcesOf(excludeResourceRules), ...CLUSTER_SCOPED]
    const matched = resourcesOf(resourceRules ?? policy?.spec.matchConstraints?.resourceRules)
    return matched.filter((it) => !excluded.includes(it))
  })
}

for (const [file, resources] of [
  ['manifests/bellwether.yaml', ['services/status']],
  ['manifests/dead-nodes/rbac.yaml', ['pods/status', 'endpointslices']],
] as const) {
  test(`${file}: the policies match only ${resources.join(' and ')} in other namespaces`, () => {
    assert.deepEqual(matchedEverywhere(file), resources)
  })
}
