# RBAC permits only whole objects. This policy limits what the controller may change in them, in case that its token is
# stolen (docs/security.md). The ClusterRoleBinding names the controller's service account.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: bellwether-controller
  labels: { app: metallb }
spec:
  failurePolicy: Fail
  paramKind: { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding }
  matchConstraints:
    # The default scope is spelled out: without it, kubectl apply reports a change each time.
    resourceRules:
      - apiGroups: ['']
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [services/status]
        scope: '*'
      - apiGroups: ['']
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [secrets]
        scope: '*'
      - apiGroups: [admissionregistration.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [validatingwebhookconfigurations]
        scope: '*'
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [customresourcedefinitions]
        scope: '*'
  matchConditions:
    - name: by-controller
      expression: >-
        params.?subjects.orValue([]).exists(it, it.kind == 'ServiceAccount' &&
        request.userInfo.username == 'system:serviceaccount:' + it.namespace + ':' + it.name)
  variables:
    - { name: resource, expression: request.resource.resource }
    - { name: new, expression: dyn(object) }
    - { name: old, expression: dyn(oldObject) }
    - { name: conversion, expression: variables.new.spec.conversion }
    - { name: oldConversion, expression: variables.old.spec.conversion }
    - { name: annotations, expression: 'variables.new.metadata.?annotations.orValue({})' }
    - { name: oldAnnotations, expression: 'variables.old.metadata.?annotations.orValue({})' }
    - { name: finalizers, expression: 'variables.new.metadata.?finalizers.orValue([])' }
    - { name: oldFinalizers, expression: 'variables.old.metadata.?finalizers.orValue([])' }
    - name: ownAnnotations
      expression: >-
        ['metallb.io/ip-allocated-from-pool', 'metallb.universe.tf/ip-allocated-from-pool',
        'bellwether.io/previous-addresses', 'bellwether.io/home-node']
  validations:
    # An owner that does not exist would delete the object.
    - message: the controller may not change labels and owners
      expression: >-
        variables.resource == 'secrets' ||
        variables.new.metadata.?labels == variables.old.metadata.?labels &&
        variables.new.metadata.?ownerReferences == variables.old.metadata.?ownerReferences
    # With --openelb it removes those of OpenELB, which is gone.
    - message: the controller may not change finalizers
      expression: >-
        variables.resource == 'secrets' || variables.finalizers == variables.oldFinalizers ||
        variables.finalizers == variables.oldFinalizers.filter(it, it in variables.finalizers ||
        !it.contains('kubesphere.io/'))
    - message: the controller may only change its own annotations
      expression: >-
        variables.resource == 'secrets' || (
        variables.annotations.all(key, key in variables.ownAnnotations ||
        variables.oldAnnotations[?key] == optional.of(variables.annotations[key])) &&
        variables.oldAnnotations.all(key, key in variables.ownAnnotations || key in variables.annotations))
    # Not a token of another service account.
    - message: the controller may only write Secrets that it may read, and no tokens
      expression: >-
        variables.resource != 'secrets' || (variables.new.type in ['Opaque', 'kubernetes.io/tls', 'kubernetes.io/basic-auth'] &&
        authorizer.group('').resource('secrets').namespace(request.namespace)
        .name(variables.new.metadata.name).check('get').allowed())
    - message: the controller may only change the CA certificate of webhooks
      expression: >-
        variables.resource != 'validatingwebhookconfigurations' || (
        variables.new.webhooks.size() == variables.old.webhooks.size() &&
        variables.new.webhooks.all(a, variables.old.webhooks.exists(b, a.name == b.name && a.size() == b.size() &&
        a.all(key, key == 'clientConfig' || a[key] == b[key]) &&
        a.clientConfig.all(key, key == 'caBundle' || a.clientConfig[key] == b.clientConfig[key]))))
    - message: the controller may only change the CA certificate of the conversion webhook
      expression: >-
        variables.resource != 'customresourcedefinitions' || (
        variables.new.spec.all(key, key == 'conversion' || variables.new.spec[key] == variables.old.spec[key]) &&
        variables.conversion.strategy == variables.oldConversion.strategy &&
        variables.conversion.webhook.conversionReviewVersions ==
        variables.oldConversion.webhook.conversionReviewVersions &&
        variables.conversion.webhook.clientConfig.all(key, key == 'caBundle' ||
        variables.conversion.webhook.clientConfig[key] == variables.oldConversion.webhook.clientConfig[key]))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: bellwether-controller
  labels: { app: metallb }
spec:
  policyName: bellwether-controller
  paramRef: { name: 'metallb-system:controller', parameterNotFoundAction: Allow }
  matchResources:
    excludeResourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: ['*'], resources: [secrets], scope: '*' }
  validationActions: [Deny]
---
# Secrets of other namespaces must not match: RBAC protects them, and a policy can fail the requests of other users there
# (docs/troubleshooting.md).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: bellwether-controller-secrets
  labels: { app: metallb }
spec:
  policyName: bellwether-controller
  paramRef: { name: 'metallb-system:controller', parameterNotFoundAction: Allow }
  matchResources:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: metallb-system } }
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], operations: ['*'], resources: [secrets], scope: '*' }
  validationActions: [Deny]
