/**
 * State of kube-proxy on this node, by its answers. If none ever came, another program has replaced it, such as Cilium, Antrea or
 * Calico with eBPF: the speaker itself reaches the API server through a Service.
 */

/** Port on which kube-proxy reports its mode at `/proxyMode` (cmd/kube-proxy/app/server.go, serveMetrics). */
export const KUBE_PROXY_PORT = 10249
export const KUBE_PROXY_HEALTH_PORT = 10256

/** `body`: of `/healthz`. Cilium and OVN-Kubernetes serve the same port, but without this field. */
export const isProxyHealth = (body: string): boolean => body.includes('"nodeEligible"')

/**
 * `silent`: it hangs. `ended`: it does not run, but has left its rules. `refused`: it does not run. `unknown`: the kernel drops
 * the connection, for example because clients have filled the table of conntrack. `healthOnly`: the health port answers, but no
 * rules were seen; a replacement may use the code of kube-proxy for this port.
 */
export type ProxyResponse =
  | { readonly mode: string }
  | 'silent'
  | 'ended'
  | 'refused'
  | 'unknown'
  | 'healthOnly'

/** A mode of kube-proxy, such as `nftables`, or one of these. */
export type ProxyState = string
/** kube-proxy answers only on its health port. */
export const UNKNOWN_MODE = 'unknown'
export const REPLACED = 'replaced'
export const NOT_RESPONDING = 'notResponding'

/** kube-proxy may restart between two checks. */
const MAX_FAILURES = 1

export class KubeProxy {
  #state: ProxyState | undefined
  /** It runs on this node, or did. */
  #exists = false
  #failures = 0
  #timeouts = 0
  #isChecked = false

  /** Undefined: not known yet. */
  get state(): ProxyState | undefined {
    return this.#state
  }

  /** A check has ended, with any result. */
  get isChecked(): boolean {
    return this.#isChecked
  }

  /** It hung, and has not answered since. One that only restarts, as in an upgrade, does not hang. */
  get isHanging(): boolean {
    return this.#timeouts > MAX_FAILURES
  }

  /** Takes the result of a check. Returns true if the state has changed, or whether it hangs. */
  update(response: ProxyResponse): boolean {
    this.#isChecked = true
    if (response === 'unknown') return false
    if (response === 'healthOnly')
      return this.update(this.#exists ? { mode: UNKNOWN_MODE } : 'refused')
    const previous = this.#state
    const wasHanging = this.isHanging
    this.#exists ||= response !== 'refused'
    if (typeof response === 'object') {
      this.#failures = 0
      this.#timeouts = 0
      this.#state = response.mode
    } else {
      if (response === 'silent') this.#timeouts++
      if (++this.#failures > MAX_FAILURES) this.#state = this.#exists ? NOT_RESPONDING : REPLACED
    }
    return this.#state !== previous || this.isHanging !== wasHanging
  }
}

/** `chains`: output of `nft list chains`. Only kube-proxy creates this table and this chain, not the kubelet. */
export const hasProxyRules = (chains: string): boolean =>
  /^table ip6? kube-proxy |^\s*chain KUBE-SERVICES /m.test(chains)

/** Returns false if another program forwards to Services, or if that is not known yet. */
export const usesKubeProxy = (state: ProxyState | undefined): boolean =>
  state !== undefined && state !== REPLACED

/** Calico creates this interface if it forwards Services by eBPF, also beside kube-proxy. */
const CALICO_BPF_INTERFACE = 'bpfin.cali'

/** Returns true if conntrack is known to have the connections to Services. `devices`: the text of /proc/net/dev. */
export const usesConntrack = (state: ProxyState | undefined, devices: string): boolean =>
  usesKubeProxy(state) && !devices.includes(CALICO_BPF_INTERFACE)

/** Cilium creates this interface on each node, with an address. */
const CILIUM_INTERFACE = 'cilium_host'

/**
 * Returns true if Cilium runs on this node, and kube-proxy does not answer, or has not answered yet. A speaker may not read the
 * ConfigMap of Cilium, so it misses a replacement beside which kube-proxy still runs.
 */
export function isReplacedByCilium(
  state: ProxyState | undefined,
  interfaces: readonly { readonly name: string }[],
): boolean {
  if (usesKubeProxy(state) && state !== NOT_RESPONDING) return false
  return interfaces.some(({ name }) => name === CILIUM_INTERFACE)
}

/**
 * Returns true if a replacement of kube-proxy takes the packets of Services before the rules of connection forwarding see them.
 * Only Calico is known to pass them on. `devices`: the text of /proc/net/dev.
 */
export const bypassesForwarding = (
  state: ProxyState | undefined,
  interfaces: readonly { readonly name: string }[],
  devices: string,
): boolean =>
  isReplacedByCilium(state, interfaces) ||
  (state === REPLACED && !devices.includes(CALICO_BPF_INTERFACE))
