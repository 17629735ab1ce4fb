# Component: add it to your own kustomization in addition to manifests/ (docs/open-connections.md).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components: [../connection-filter]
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
                env:
                  - { name: BELLWETHER_CONNECTION_FORWARDING, value: 'true' }
                  - { name: BELLWETHER_RELEASE_CORDONED, value: 'true' }
