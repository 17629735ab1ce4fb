# Additional permissions of the controller for --dead-nodes (docs/node-failure.md). The policies allow it to change
# nothing but readiness. The ClusterRoleBinding names its service account.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metallb-system:controller-dead-nodes
  labels: { app: metallb }
rules:
  - apiGroups: ['']
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch, update]
  # OpenShift requires this for each change of a slice with the addresses of pods. It permits no creation.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices/restricted]
    verbs: [create]
  # The Leases of the kubelets show which nodes reach the API server. A Role would not do: the `namespace` of a
  # kustomization moves it out of kube-node-lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metallb-system:controller-dead-nodes
  labels: { app: metallb }
subjects:
  - { kind: ServiceAccount, name: controller, namespace: metallb-system }
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metallb-system:controller-dead-nodes
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-system.pod-readiness.bellwether.io
  labels: { app: metallb }
spec:
  paramKind: { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding }
  matchConstraints:
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: [UPDATE], resources: [pods/status], scope: '*' }
  matchConditions:
    - name: by-controller
      expression: >-
        params.?subjects.orValue([]).exists(it, it.kind == 'ServiceAccount' &&
        request.userInfo.username == 'system:serviceaccount:' + it.namespace + ':' + it.name)
  validations:
    # The controller recognizes this message. Any other value excludes the pod, too.
    - message: 'excluded by the annotation bellwether.io/dead-nodes'
      reason: Forbidden
      expression: >-
        !object.metadata.?annotations[?'bellwether.io/dead-nodes'].orValue('').matches('[^[:space:]]') &&
        !namespaceObject.metadata.?annotations[?'bellwether.io/dead-nodes'].orValue('').matches('[^[:space:]]')
    - message: the controller may only change the condition Ready, not the metadata
      reason: Forbidden
      expression: >-
        object.metadata.?labels == oldObject.metadata.?labels &&
        object.metadata.?annotations == oldObject.metadata.?annotations &&
        object.metadata.?finalizers == oldObject.metadata.?finalizers
    - message: the controller may only change the condition Ready, not the rest of the status
      reason: Forbidden
      expression: >-
        object.status.all(key, key == 'conditions' || key in oldObject.status) &&
        oldObject.status.all(key, key == 'conditions' ||
        key in object.status && object.status[key] == oldObject.status[key])
    - message: the controller may only change the condition Ready, not other conditions
      reason: Forbidden
      expression: >-
        object.status.conditions.filter(it, it.type != 'Ready') ==
        oldObject.status.conditions.filter(it, it.type != 'Ready')
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-system.pod-readiness.bellwether.io
  labels: { app: metallb }
spec:
  policyName: metallb-system.pod-readiness.bellwether.io
  paramRef: { name: 'metallb-system:controller-dead-nodes', parameterNotFoundAction: Allow }
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-system.endpoint-readiness.bellwether.io
  labels: { app: metallb }
spec:
  paramKind: { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding }
  matchConstraints:
    resourceRules:
      - { apiGroups: [discovery.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [endpointslices], scope: '*' }
  matchConditions:
    - name: by-controller
      expression: >-
        params.?subjects.orValue([]).exists(it, it.kind == 'ServiceAccount' &&
        request.userInfo.username == 'system:serviceaccount:' + it.namespace + ':' + it.name)
  validations:
    - message: the controller may only change the conditions of endpoints
      reason: Forbidden
      expression: >-
        object.metadata.?labels == oldObject.metadata.?labels &&
        object.metadata.?annotations == oldObject.metadata.?annotations &&
        object.metadata.?finalizers == oldObject.metadata.?finalizers &&
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
        object.?ports == oldObject.?ports &&
        object.endpoints.map(it, it.addresses) == oldObject.endpoints.map(it, it.addresses) &&
        object.endpoints.map(it, it.?nodeName) == oldObject.endpoints.map(it, it.?nodeName) &&
        object.endpoints.map(it, it.?hostname) == oldObject.endpoints.map(it, it.?hostname) &&
        object.endpoints.map(it, it.?zone) == oldObject.endpoints.map(it, it.?zone) &&
        object.endpoints.map(it, it.?hints) == oldObject.endpoints.map(it, it.?hints) &&
        object.endpoints.map(it, it.?targetRef) == oldObject.endpoints.map(it, it.?targetRef)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-system.endpoint-readiness.bellwether.io
  labels: { app: metallb }
spec:
  policyName: metallb-system.endpoint-readiness.bellwether.io
  paramRef: { name: 'metallb-system:controller-dead-nodes', parameterNotFoundAction: Allow }
  validationActions: [Deny]
---
# Two speakers must report a dead node. Without this policy, a stolen token of one could write the reports of all.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-system.dead-node-reports.bellwether.io
  labels: { app: metallb }
spec:
  matchConstraints:
    resourceRules:
      - { apiGroups: [metallb.io], apiVersions: ['*'], operations: [CREATE, UPDATE], resources: [configurationstates], scope: '*' }
  matchConditions:
    - { name: of-a-speaker, expression: "object.metadata.name.startsWith('speaker-')" }
    # The token of a pod contains the name of its node.
    - name: by-a-pod
      expression: "'authentication.kubernetes.io/node-name' in request.userInfo.?extra.orValue({})"
  validations:
    - message: only the speaker of this node may change this object
      reason: Forbidden
      expression: >-
        object.metadata.name == 'speaker-' + request.userInfo.extra['authentication.kubernetes.io/node-name'][0]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-system.dead-node-reports.bellwether.io
  labels: { app: metallb }
spec:
  policyName: metallb-system.dead-node-reports.bellwether.io
  matchResources:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: metallb-system } }
  validationActions: [Deny]
