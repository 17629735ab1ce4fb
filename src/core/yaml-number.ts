/** Numbers as Go's YAML parser reads them, and thus kubectl, Helm and MetalLB. They differ from YAML 1.1 and 1.2. */

const INTEGER = /^([-+]?)(0x[\da-f]+|0o?[0-7]+|0b[01]+)$/i
const DECIMAL = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i
/** After a leading dot, underscores must be between digits. */
const FRACTION = /^\.\d+(?:_\d+)*(?:e[-+]?\d+(?:_\d+)*)?$/i

/** Returns undefined if the unquoted value is a text, such as `e1`, `1e999` or `64512:10`. */
export function parseYamlNumber(text: string): number | undefined {
  if (/^\.(?:nan|NaN|NAN)$/.test(text)) return NaN
  if (/^[-+]?\.(?:inf|Inf|INF)$/.test(text)) return text.startsWith('-') ? -Infinity : Infinity
  if (!/^[-+\d]/.test(text) && !FRACTION.test(text)) return undefined
  // Go also accepts the sign after this prefix.
  const plain = text.replaceAll('_', '').replace(/^0b([-+])/, '$10b')
  const [, sign, digits] = INTEGER.exec(plain) ?? []
  if (digits !== undefined) {
    const size = BigInt(digits.replace(/^0(?=\d)/, '0o'))
    const value = sign === '-' ? -size : size
    if (value >= -(2n ** 63n) && value < 2n ** (sign ? 63n : 64n)) return Number(value)
  }
  return DECIMAL.test(plain) && Number.isFinite(Number(plain)) ? Number(plain) : undefined
}
