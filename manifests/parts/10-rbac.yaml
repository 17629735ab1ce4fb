apiVersion: v1
kind: ServiceAccount
metadata:
  name: controller
  namespace: metallb-system
  labels: { app: metallb }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: speaker
  namespace: metallb-system
  labels: { app: metallb }
---
# Controller: cluster-wide permissions.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:controller
  labels: { app: metallb }
rules:
  - apiGroups: ['']
    resources: [services, namespaces]
    verbs: [get, list, watch]
  - apiGroups: ['']
    resources: [services/status]
    verbs: [update]
  - apiGroups: ['']
    resources: [events]
    verbs: [create, patch]
  # The webhooks validate all BGPPeers of a node together. Services do not get addresses that nodes use.
  - apiGroups: ['']
    resources: [nodes]
    verbs: [list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [servicecidrs]
    verbs: [list, watch]
  # The webhooks warn of a BGPPeer whose router already has a session with Calico or Cilium.
  - apiGroups: [crd.projectcalico.org, projectcalico.org]
    resources: [bgppeers]
    verbs: [list, watch]
  - apiGroups: [cilium.io]
    resources: [ciliumbgpclusterconfigs, ciliumbgppeeringpolicies]
    verbs: [list, watch]
  # The controller writes the CA certificate of the webhooks into these two objects.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [metallb-webhook-configuration]
    verbs: [list, watch, update]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [bgppeers.metallb.io]
    verbs: [list, watch, patch]
  # Authorizes requests for metrics.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:speaker
  labels: { app: metallb }
rules:
  - apiGroups: ['']
    resources: [services, nodes]
    verbs: [get, list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch]
  - apiGroups: ['']
    resources: [events]
    verbs: [create, patch]
  # Authorizes requests for metrics.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
# Controller: permissions in its own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: controller
  namespace: metallb-system
  labels: { app: metallb }
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create]
  # On OpenShift, a change of an object's owners needs `delete`.
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [memberlist]
    verbs: [get, update, delete]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [metallb-webhook-cert]
    verbs: [get, list, watch, update]
  # An address stays on the node that announces it; new ones go to nodes with a speaker.
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [metallb.io]
    resources: [servicel2statuses]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [controller]
    verbs: [get]
  # Leader election.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [bellwether-controller]
    verbs: [get, list, watch, update]
  - apiGroups: [metallb.io]
    resources:
      - ipaddresspools
      - l2advertisements
      - bgpadvertisements
      - bgppeers
      - bfdprofiles
      - communities
    verbs: [get, list, watch]
  # `delete`: a new pod becomes the owner.
  - apiGroups: [metallb.io]
    resources: [configurationstates]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [metallb.io]
    resources: [configurationstates/status]
    verbs: [patch]
  - apiGroups: [metallb.io]
    resources: [ipaddresspools/status, bgppeers/status]
    verbs: [patch]
---
# Speaker: permissions in its own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: pod-lister
  namespace: metallb-system
  labels: { app: metallb }
rules:
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [metallb.io]
    resources:
      - ipaddresspools
      - l2advertisements
      - bgpadvertisements
      - bgppeers
      - bfdprofiles
      - communities
    verbs: [get, list, watch]
  - apiGroups: [metallb.io]
    resources: [servicel2statuses]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [metallb.io]
    resources: [servicebgpstatuses]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [metallb.io]
    resources: [servicel2statuses/status, servicebgpstatuses/status]
    verbs: [patch]
  # `delete`: a new pod becomes the owner.
  - apiGroups: [metallb.io]
    resources: [configurationstates]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [metallb.io]
    resources: [configurationstates/status]
    verbs: [patch]
  # What MetalLB left for FRR on this node.
  - apiGroups: [frrk8s.metallb.io]
    resources: [frrconfigurations]
    verbs: [delete]
---
# Speaker: Secrets that BGPPeers name in passwordSecret. It reads no others; resourceNames can enforce this.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: bgp-passwords
  namespace: metallb-system
  labels: { app: metallb }
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:controller
  labels: { app: metallb }
subjects:
  - { kind: ServiceAccount, name: controller, namespace: metallb-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: metallb-system:controller }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:speaker
  labels: { app: metallb }
subjects:
  - { kind: ServiceAccount, name: speaker, namespace: metallb-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: metallb-system:speaker }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: controller
  namespace: metallb-system
  labels: { app: metallb }
subjects:
  - { kind: ServiceAccount, name: controller }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: controller }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: pod-lister
  namespace: metallb-system
  labels: { app: metallb }
subjects:
  - { kind: ServiceAccount, name: speaker }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: pod-lister }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: bgp-passwords
  namespace: metallb-system
  labels: { app: metallb }
subjects:
  - { kind: ServiceAccount, name: speaker }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: bgp-passwords }
