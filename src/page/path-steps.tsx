/** Steps of a path: client, address, nodes and pods, each with its checks. */
import type { ComponentChildren } from 'preact'
import { countOf, formatList } from '../core/format-list.ts'
import type {
  PathCheck,
  PathNode,
  PathStep,
  ServicePath,
} from '../report/dashboard/dashboard-report.ts'
import type { Row } from './model.ts'
import { StatusMark, worstOf } from './status-mark.tsx'
import { TimeAgo } from './time-ago.tsx'

/** More are folded, so that the checks stay in view. */
const MAX_ITEMS = 6

interface Props {
  readonly path: ServicePath
  /** Of this Service. */
  readonly rows: readonly Row[]
}

export function PathSteps({ path, rows }: Props) {
  const { addresses, nodes, pods, ports, checks } = path
  const hasShares = nodes.some(({ share }) => share !== undefined)
  const hasAllNodes = rows.some(({ allNodes }) => allNodes)
  const step = (name: PathStep) => ({ name, checks: checks.filter((it) => it.step === name) })
  return (
    <ol class="steps">
      <Step {...step('client')} title="Client">
        <Items empty="has no way to the Service">{describeAccess(nodes)}</Items>
      </Step>
      <Step {...step('address')} title={addresses.length > 1 ? 'Addresses' : 'Address'}>
        <Items empty="pending">
          {addresses.map(({ ip, pool, isAnnounced }) => (
            <li key={ip}>
              <b class="address">{ip}</b>
              <p class="soft">
                {pool === undefined ? 'in no pool' : `pool ${pool}`}
                {!isAnnounced && ', not announced'}
              </p>
            </li>
          ))}
        </Items>
        <Ports label="Port" ports={ports.map(({ port, protocol }) => `${port}/${protocol}`)} />
      </Step>
      <Step {...step('nodes')} title={nodes.length > 1 ? 'Nodes' : 'Node'}>
        <Items empty="not announced">
          {nodes.map((node) => (
            <NodeItem key={node.name} node={node} rows={rows} />
          ))}
        </Items>
        {hasAllNodes && nodes.length > 0 && (
          <p class="note">
            {hasShares ? 'Expected shares, by ready pods' : 'No shares: all-nodes may be inactive'}
          </p>
        )}
      </Step>
      <Step {...step('pods')} title="Pods">
        <Items empty={pods ? 'none' : 'unknown'}>
          {(pods ?? []).map(({ node, ready, total, names }) => (
            <li key={node}>
              <b>
                {ready < total && `${ready} of `}
                {countOf(total, node === '' ? 'endpoint' : 'pod')} ready
              </b>
              <p class="soft">on {node || 'no node'}</p>
              {names && <p class="soft">{formatList(names, MAX_ITEMS)}</p>}
            </li>
          ))}
        </Items>
        <Ports
          label="Target port"
          ports={ports.map((it) => `${it.targetPort ?? it.port}/${it.protocol}`)}
        />
      </Step>
    </ol>
  )
}

function Ports({ label, ports }: { readonly label: string; readonly ports: readonly string[] }) {
  if (ports.length === 0) return null
  return (
    <p class="note ports">
      {ports.length > 1 ? `${label}s` : label} <b>{formatList(ports, MAX_ITEMS)}</b>
    </p>
  )
}

/** Returns how a client finds the node. */
function describeAccess(nodes: readonly PathNode[]) {
  const ips = nodes.flatMap(({ addresses }) => addresses)
  const protocols = new Set(ips.map((ip) => (ip.includes(':') ? 'neighbor discovery' : 'ARP')))
  const ways = [
    ...(ips.length > 0 ? [['Layer 2', `by ${[...protocols].sort().join(' and ')}`]] : []),
    ...(nodes.some(({ bgp }) => bgp) ? [['BGP', 'by the routes of its router']] : []),
  ]
  return ways.map(([name, text]) => (
    <li key={name}>
      <b>{name}</b>
      <p class="soft">finds the node {text}</p>
    </li>
  ))
}

function NodeItem({ node, rows }: Pick<Props, 'rows'> & { readonly node: PathNode }) {
  const { name, addresses, bgp, share } = node
  const owner = rows.find((it) => it.owner?.node === name)?.owner
  return (
    <li>
      <p class="head">
        <b>{name}</b>
        {share !== undefined && <b class="share">{Math.round(share * 100)} %</b>}
      </p>
      {share !== undefined && (
        <div class="bar" aria-hidden="true">
          <span class="fill" style={{ width: `${share * 100}%` }} />
        </div>
      )}
      {rows.length > 1 && <p class="address">{addresses.join(', ')}</p>}
      {owner && (
        <p class="soft">
          owner, on {owner.interfaces.join(', ') || 'all interfaces'}, <TimeAgo at={owner.since} />
        </p>
      )}
      {owner?.why && <p class="soft why">{owner.why}</p>}
      {bgp && <p class="soft">announces by BGP</p>}
    </li>
  )
}

interface ItemsProps {
  readonly empty: string
  readonly children: readonly ComponentChildren[]
}

function Items({ empty, children }: ItemsProps) {
  if (children.length === 0) return <p class="empty">{empty}</p>
  return (
    <>
      <ul class="items">{children.slice(0, MAX_ITEMS)}</ul>
      {children.length > MAX_ITEMS && (
        <details>
          <summary>{children.length - MAX_ITEMS} more</summary>
          <ul class="items">{children.slice(MAX_ITEMS)}</ul>
        </details>
      )}
    </>
  )
}

interface StepProps {
  readonly name: PathStep
  readonly title: string
  readonly checks: readonly PathCheck[]
  readonly children: ComponentChildren
}

const Step = ({ name, title, checks, children }: StepProps) => (
  <li class={`step ${worstOf(checks)}`} data-step={name}>
    <h3>{title}</h3>
    <div>{children}</div>
    <ul class="checks" aria-label={`Checks: ${title}`}>
      {checks.map((check, i) => (
        <Check key={`${check.name} ${i}`} check={check} />
      ))}
    </ul>
  </li>
)

function Check({ check: { name, status, text, details } }: { readonly check: PathCheck }) {
  const line = (
    <>
      <b>{name}</b> <span>{text}</span>
    </>
  )
  return (
    <li class={status} data-check={name}>
      <StatusMark status={status} />
      {details ? (
        <details open={status === 'error'}>
          <summary>{line}</summary>
          {details.map((detail) => (
            <p key={detail}>{detail}</p>
          ))}
        </details>
      ) : (
        <p>{line}</p>
      )}
    </li>
  )
}
