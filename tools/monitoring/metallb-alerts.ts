/** Alerts of MetalLB's chart, with its names, severities and thresholds. */
import { NODE } from './rule.ts'
import type { Alert } from './rule.ts'

const TARGET = `{{ $labels.job }} at ${NODE}`

/** Aggregates by pool: when the leader changes, two controllers may export the metric for a moment. */
export const pool = (name: string): string => `max by (pool) (metallb_allocator_${name})`
export const IN_USE = pool('addresses_in_use_total')
export const TOTAL = pool('addresses_total')

/** A full pool has its own alert. The chart removes `< 100` if that one is disabled. */
const usage = (percent: number, severity: 'warning' | 'critical'): Alert => ({
  alert: `MetalLBAddressPoolUsage${percent}Percent`,
  expr: `(${IN_USE} / ${TOTAL}) * 100 > ${percent} < 100`,
  labels: { severity },
  message: `address pool {{ $labels.pool }} is more than ${percent}% used: {{ $value | printf "%.0f" }}%`,
  section: 'MetalLBAddressPoolUsage',
})

export const METALLB: readonly Alert[] = [
  {
    alert: 'MetalLBStaleConfig',
    expr: 'metallb_k8s_client_config_stale_bool == 1',
    for: '1m',
    labels: { severity: 'warning' },
    message: `${TARGET} uses a stale configuration for more than a minute`,
  },
  {
    alert: 'MetalLBConfigNotLoaded',
    expr: 'metallb_k8s_client_config_loaded_bool == 0',
    for: '1m',
    labels: { severity: 'warning' },
    message: `${TARGET} has loaded no configuration for more than a minute`,
  },
  {
    alert: 'MetalLBAddressPoolExhausted',
    expr: `${IN_USE} >= ${TOTAL}`,
    for: '1m',
    labels: { severity: 'critical' },
    message: 'address pool {{ $labels.pool }} has no free address for more than a minute',
  },
  usage(75, 'warning'),
  usage(85, 'warning'),
  usage(95, 'critical'),
  {
    alert: 'MetalLBBGPSessionDown',
    expr: 'metallb_bgp_session_up == 0',
    for: '1m',
    labels: { severity: 'critical' },
    message: `${TARGET} has no BGP session with {{ $labels.peer }} for more than a minute`,
  },
]
