# Permissions for Prometheus: service discovery in this namespace, and reading the metrics. The service account is
# that of kube-prometheus; replace it by yours.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: prometheus-k8s
  namespace: metallb-system
  labels: { app: metallb }
rules:
  - apiGroups: ['']
    resources: [services, endpoints, pods]
    verbs: [get, list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: prometheus-k8s
  namespace: metallb-system
  labels: { app: metallb }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: prometheus-k8s }
subjects:
  - { kind: ServiceAccount, name: prometheus-k8s, namespace: monitoring }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:prometheus-k8s
  labels: { app: metallb }
# In a Helm release with metallbNames, the role is metallb:metrics-reader (docs/migration.md#helm-releases).
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'metallb-system:metrics-reader' }
subjects:
  - { kind: ServiceAccount, name: prometheus-k8s, namespace: monitoring }
