/** Publishes on which interfaces this node cannot announce, and what it can serve, each time that changes. */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import type { CandidateChanges } from '../../core/election/choice/candidate-index.ts'
import { ALL_INTERFACES, InterfaceStateTracker } from '../../core/layer2/interface-states.ts'
import type { InterfaceState } from '../../core/layer2/interface-states.ts'
import type { NodeState } from '../../core/memberlist/node-metadata.ts'
import { ADDRESS_BITS } from '../../core/net/ip.ts'
import { formatPrefix } from '../../core/wire/bgp/prefix.ts'
import type { IpPrefix } from '../../core/wire/bgp/prefix.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { ServingMessage } from '../messages/messages.ts'

/** Networks that the node has lost are forgotten then, the oldest first. */
const MAX_NETWORKS = 32

type Serving = Pick<ServingMessage, 'problem' | 'unforwarded'>

export interface NodeStatePublisherOptions {
  readonly clock: Clock
  /** Hold-down of an interface or a network that is back. */
  readonly preemptDelayMs: number
  readonly publish: (state: Pick<Required<NodeState>, 'interfaceStates' | 'servingState'>) => void
}

export class NodeStatePublisher {
  readonly #options: NodeStatePublisherOptions
  readonly #tracker: InterfaceStateTracker
  readonly #timer: DeadlineTimer
  /** Interfaces that are suitable now, and the keys of their networks; undefined until the packet thread has reported them. */
  #up: ReadonlySet<string> | undefined
  /** Networks of this node, also those that it has lost, by key such as `10.0.0.0/8`. */
  readonly #networks = new Map<string, IpPrefix>()
  /** Interfaces that advertisements list for this node, with the Services announced there. */
  readonly #listed = new Map<string, Set<string>>()
  /** The same by Service. */
  readonly #listedFor = new Map<string, readonly string[]>()
  #serving: Serving = { problem: undefined, unforwarded: [] }
  readonly #publish: NodeStatePublisherOptions['publish']

  constructor(options: NodeStatePublisherOptions) {
    this.#options = options
    this.#publish = sendChanges(options.publish)
    this.#tracker = new InterfaceStateTracker(options.preemptDelayMs)
    this.#timer = new DeadlineTimer(options.clock, () => this.#update())
  }

  /** With a problem, the node should not get what arrives at its interfaces. They count as down. */
  setServing(serving: Serving): void {
    this.#serving = serving
    this.#update()
  }

  setInterfaces(names: readonly string[], networks: readonly IpPrefix[]): void {
    const current = new Map(networks.map((it) => [formatPrefix(it), it]))
    for (const [key, network] of current) {
      this.#networks.delete(key)
      this.#networks.set(key, network)
    }
    for (const key of this.#networks.keys()) {
      if (this.#networks.size > MAX_NETWORKS && !current.has(key)) this.#networks.delete(key)
    }
    this.#up = new Set([...names, ...current.keys()])
    this.#update()
  }

  setCandidates({ changed, removed }: CandidateChanges): void {
    for (const service of removed) this.#setListed(service, [])
    for (const { service, candidates } of changed) {
      const lists = candidates.map(({ interfaces }) => (interfaces === 'all' ? [] : interfaces))
      this.#setListed(service, lists.flat())
    }
    this.#update()
  }

  close(): void {
    this.#up = undefined
    this.#timer.cancel()
  }

  #setListed(service: string, names: readonly string[]): void {
    for (const name of this.#listedFor.get(service) ?? []) {
      const services = this.#listed.get(name)
      if (services?.delete(service) && services.size === 0) this.#listed.delete(name)
    }
    if (names.length > 0) this.#listedFor.set(service, names)
    else this.#listedFor.delete(service)
    for (const name of names) {
      this.#listed.set(name, (this.#listed.get(name) ?? new Set()).add(service))
    }
  }

  #update(): void {
    if (!this.#up) return
    const { problem, unforwarded } = this.#serving
    const usable = problem ? new Set<string>() : this.#up
    const names = [...this.#listed.keys(), ...this.#networks.keys()]
    this.#tracker.update(names, usable, this.#options.clock.now())
    const { current, nextDeadline } = this.#tracker
    this.#timer.set(nextDeadline)
    // While all interfaces are in hold-down, their networks need no hold-down of their own. Nor does a single address that
    // is back: the kernel answers for it at once.
    const isInHoldDown = current.get(ALL_INTERFACES) === 'holdDown'
    const isPublished = ({ prefix, length }: IpPrefix, state: InterfaceState | undefined) =>
      state === undefined ||
      (state === 'holdDown' && (isInHoldDown || length === ADDRESS_BITS[prefix.family]))
    this.#publish({
      interfaceStates: new Map([...current].filter(([name]) => !this.#networks.has(name))),
      servingState: {
        problem,
        networks: [...this.#networks].flatMap(([key, it]) =>
          isPublished(it, current.get(key)) ? it : [],
        ),
        unforwarded,
      },
    })
  }
}
