# PodMonitors for the Prometheus operator, an alternative to service-monitors.yaml. A PodMonitor cannot use the
# token of Prometheus, so this file creates one that can only read the metrics.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: metrics-reader
  namespace: metallb-system
  labels: { app: metallb }
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata:
  name: metrics-reader
  namespace: metallb-system
  labels: { app: metallb }
  annotations: { kubernetes.io/service-account.name: metrics-reader }
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:metrics-reader
  labels: { app: metallb }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'metallb-system:metrics-reader' }
subjects:
  - { kind: ServiceAccount, name: metrics-reader, namespace: metallb-system }
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: controller-monitor
  namespace: metallb-system
  labels: { app: metallb, component: controller }
spec:
  selector: { matchLabels: { app: metallb, component: controller } }
  podMetricsEndpoints:
    - port: metricshttps
      scheme: https
      interval: 30s
      honorLabels: true
      relabelings: [{ action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node }]
      authorization: { credentials: { name: metrics-reader, key: token } }
      tlsConfig: { insecureSkipVerify: true }
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: speaker-monitor
  namespace: metallb-system
  labels: { app: metallb, component: speaker }
spec:
  selector: { matchLabels: { app: metallb, component: speaker } }
  podMetricsEndpoints:
    - port: metricshttps
      scheme: https
      interval: 30s
      honorLabels: true
      relabelings: [{ action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node }]
      authorization: { credentials: { name: metrics-reader, key: token } }
      tlsConfig: { insecureSkipVerify: true }
