/** Finds several names in one text, such as `interfaces: ['eth0,eth1']`: no object, interface or label has such a name. */

/** Fields with lists of names, and those of label selectors. */
const FIELDS = ['ipAddressPools', 'interfaces', 'peers', 'namespaces', 'values', 'matchLabels']

/** Ignores those of `oldObject`: stored objects can have them, and their other fields must remain changeable. */
export function findJoinedNames(object: unknown, oldObject: unknown): string[] {
  const old = new Set(listJoinedNames(oldObject).map(({ text }) => text))
  return listJoinedNames(object)
    .filter(({ text }) => !old.has(text))
    .map(({ path, text }) => `${path}: expected one name, got "${text}": write one entry for each`)
}

function listJoinedNames(
  value: unknown,
  path = '',
  isName = false,
): { readonly path: string; readonly text: string }[] {
  if (typeof value === 'string') {
    const text = value.trim()
    return isName && /[,;\s]/.test(text) ? [{ path, text }] : []
  }
  if (Array.isArray(value)) {
    return value.flatMap((it, index) => listJoinedNames(it, `${path}[${index}]`, isName))
  }
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, it]) => {
    if (path === '' && key !== 'spec') return []
    return listJoinedNames(it, path === '' ? key : `${path}.${key}`, isName || FIELDS.includes(key))
  })
}
