/** The Deployment and the DaemonSet of MetalLB 0.15, with the fields that `preflight` reads. */
export interface WorkloadChanges {
  /** Name of a release of the chart. Absent: from the manifest. */
  readonly instance?: string
  readonly tag?: string
  readonly metadata?: object
  readonly pod?: object
  readonly podLabels?: object
  readonly container?: object
  /** The start of the container's name. */
  readonly containerPrefix?: string
}

export function metallbWorkload(component: string, changes: WorkloadChanges = {}) {
  const { instance, tag = 'v0.15.3' } = changes
  const labels = instance
    ? {
        'app.kubernetes.io/name': 'metallb',
        'app.kubernetes.io/instance': instance,
        'app.kubernetes.io/component': component,
      }
    : { app: 'metallb', component }
  const container = {
    name: `${changes.containerPrefix ?? ''}${component}`,
    image: `quay.io/metallb/${component}:${tag}`,
    args: ['--port=7472', '--log-level=info'],
    env: [{ name: 'METALLB_ML_LABELS', value: 'app=metallb,component=speaker' }],
    ports: [{ name: 'monitoring', containerPort: 7472 }],
    ...changes.container,
  }
  const annotations = { 'prometheus.io/scrape': 'true', 'prometheus.io/port': '7472' }
  return {
    apiVersion: 'apps/v1',
    kind: component === 'speaker' ? 'DaemonSet' : 'Deployment',
    metadata: {
      name: instance ? `${instance}-${component}` : component,
      namespace: 'lb',
      ...changes.metadata,
    },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels: { ...labels, ...changes.podLabels }, annotations },
        spec: { containers: [container], ...changes.pod },
      },
    },
  }
}
