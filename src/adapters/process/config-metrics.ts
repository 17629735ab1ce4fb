/** MetalLB's metrics `metallb_k8s_client_*`, which controller and speaker both export. */
import { familiesOf } from './metric-family.ts'
import type { MetricFamily } from './metric-family.ts'

export interface ConfigCounts {
  readonly updates: number
  readonly updateErrors: number
  /** Both are absent in a controller on standby. */
  readonly loaded?: boolean
  readonly stale?: boolean
}

type Input = { readonly config: ConfigCounts }

export const CONFIG_FAMILIES: readonly MetricFamily<Input>[] = [
  ...familiesOf<Input>('counter', {
    metallb_k8s_client_updates_total: [
      '',
      'Number of k8s object updates that have been processed.',
      ({ config }) => config.updates,
    ],
    metallb_k8s_client_update_errors_total: [
      '',
      'Number of k8s object updates that failed for some reason.',
      ({ config }) => config.updateErrors,
    ],
  }),
  ...familiesOf<Input>('gauge', {
    metallb_k8s_client_config_loaded_bool: [
      '',
      '1 if the MetalLB configuration was successfully loaded at least once.',
      ({ config }) => config.loaded,
    ],
    metallb_k8s_client_config_stale_bool: [
      '',
      '1 if running on a stale configuration, because the latest config failed to load.',
      ({ config }) => config.stale,
    ],
  }),
]
