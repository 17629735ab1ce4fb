# Component, in place of connection-forwarding: a node that stalls for up to 4 s keeps its addresses (docs/layer2.md).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: speaker, namespace: metallb-system }
      spec:
        template:
          spec:
            containers:
              - name: speaker
                env: [{ name: BELLWETHER_FAILURE_DETECTION, value: patient }]
