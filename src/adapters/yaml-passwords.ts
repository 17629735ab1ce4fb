/** Finds the passwords in YAML. Messages about a file reach the logs of CI systems, so they name only the line of a password. */
import { isPair, isScalar } from 'yaml'

/** Also the token of a kubeconfig, and the gossip key. */
const KEY = '(?:password|\\btoken|secretkey)'
const AS_KEY = new RegExp(`${KEY}$`, 'i')
const BEFORE_VALUE = new RegExp(`${KEY}["']?[ \\t]*:\\s*.*$`, 'i')

/** `parents`: of a node, as `visit` gives them. */
export const isInPassword = (parents: readonly unknown[]): boolean =>
  parents.some((it) => isPair(it) && isScalar(it.key) && AS_KEY.test(String(it.key.value)))

/** For a text that has no syntax tree. The rest of the line of a password counts, too. */
export const mayBeInPassword = (text: string, offset: number): boolean =>
  BEFORE_VALUE.test(text.slice(0, offset))

/** In braces, `password:text` without a space is one key, which other messages would print. */
export const isPasswordWithKey = (key: string): boolean => /^\w*password:./i.test(key)
