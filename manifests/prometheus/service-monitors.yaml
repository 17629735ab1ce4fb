# ServiceMonitors for the Prometheus operator, whose CustomResourceDefinitions must be installed. The service account
# of Prometheus needs permission to read the metrics: docs/reference/metrics.md.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: controller-monitor
  namespace: metallb-system
  labels: { app: metallb, component: controller }
spec:
  jobLabel: app.kubernetes.io/name
  namespaceSelector: { matchNames: [metallb-system] }
  selector: { matchLabels: { name: controller-monitor-service } }
  endpoints:
    - port: metricshttps
      scheme: https
      interval: 30s
      honorLabels: true
      relabelings: [{ action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node }]
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      # The certificate is self-signed, unless --metrics-cert-dir is set.
      tlsConfig: { insecureSkipVerify: true }
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: speaker-monitor
  namespace: metallb-system
  labels: { app: metallb, component: speaker }
spec:
  jobLabel: app.kubernetes.io/name
  namespaceSelector: { matchNames: [metallb-system] }
  selector: { matchLabels: { name: speaker-monitor-service } }
  endpoints:
    - port: metricshttps
      scheme: https
      interval: 30s
      honorLabels: true
      relabelings: [{ action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node }]
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      tlsConfig: { insecureSkipVerify: true }
