/** Judges a document by its text: before it is parsed, which is slow, and if it cannot be parsed. */
import { basename } from 'node:path'

export const KUSTOMIZATION_FILES = ['kustomization.yaml', 'kustomization.yml', 'Kustomization']
export const isKustomization = (file: string) => KUSTOMIZATION_FILES.includes(basename(file))

const KEYWORDS = [
  /(?:metal+b|bel+wea?ther)[\w.]*\/|(?:chart|name)\W+(?:metallb|bellwether)\b/,
  /loadBalancerIP|address-pool|allow-shared-ip|type\W+LoadBalancer/,
  /kind\W+(?:service\b|IPAddressPool|L2Advertisement|ENC\[)/,
  // Flux and Argo CD can change objects.
  /kind\W+(?:Kustomization|Application)/,
]
const ANY_KEYWORD = new RegExp(KEYWORDS.map(({ source }) => source).join('|'), 'i')

export const hasKeyword = (text: string): boolean => ANY_KEYWORD.test(text)

const CHUNK_BYTES = 65_536
const OVERLAP_BYTES = 256

/** Searches without decoding, in chunks that the garbage collector frees soon. Returns true for UTF-16, which has a null byte. */
export function mayHaveKeyword(bytes: Buffer): boolean {
  if (bytes.includes(0)) return true
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    if (hasKeyword(bytes.toString('latin1', at, at + CHUNK_BYTES + OVERLAP_BYTES))) return true
  }
  return false
}

/** CRDs are long, and their descriptions have many keywords. */
export const isCrd = (text: string): boolean => /^kind: *["']?CustomResourceDefinition/m.test(text)

/** Returns true if the text can contain an object that `preflight -f` checks. */
export const mayBeOurs = (text: string): boolean =>
  /apiVersion\W+metallb\.io/.test(text) ||
  (/kind\W+Service\b/i.test(text) && text.includes('LoadBalancer'))

const REQUESTS = [
  // Cilium has `loadBalancerIPs: true`, and the defaults of charts have an empty value.
  /loadBalancerIPs?["']?[:=] *(?!true|false|null|~|\[\]|""|'')\S/gi,
  /metal+b[\w.]*\/(?:address-pool|allow-shared-ip)["']?: *(?!""|'')\S/g,
  // The path of a JSON patch, or a parameter of a chart.
  /(?:path|name)["']?: *\S*[./1](?:loadBalancerIPs?|address-pool)\b/g,
]

export const countRequests = (text: string): number =>
  REQUESTS.flatMap((it) => text.match(it) ?? []).length

const KIND = /(?<=\bkind["']?: *["']?)(?!ENC\[)\w+/g
/** SOPS can encrypt the kind, but no key. */
const KINDS_BY_FIELD = [
  [/^spec:[^]*^ +addresses:/m, ['IPAddressPool']],
  [/^spec:[^]*^ +myASN:/m, ['BGPPeer']],
  [/^spec:[^]*^ +ipAddressPool(?:Selector)?s:/m, ['L2Advertisement', 'BGPAdvertisement']],
] as const

/** Returns our kinds that an object with an encrypted kind can have. */
export const guessEncryptedKinds = (text: string): string[] =>
  /^kind: ENC\[/m.test(text)
    ? KINDS_BY_FIELD.flatMap(([pattern, kinds]) => (pattern.test(text) ? kinds : []))
    : []

/** Returns the kinds of all objects that a text may add to a cluster. */
export const listKinds = (text: string): string[] => [
  ...(text.match(KIND) ?? []),
  ...guessEncryptedKinds(text),
]
