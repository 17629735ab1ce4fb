# The full manifest in place of MetalLB's, in another namespace (docs/migration.md#kustomize).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: load-balancer
# The folder, not one of its files: it makes the admission policies follow the namespace.
resources: [../../../manifests]
components:
  - ../../../manifests/from-metallb
  - ../../../manifests/connection-forwarding
  - ../../../manifests/dead-nodes
images:
  - { name: localhost/bellwether, newName: registry.example.com/bellwether, newTag: '0.1.0' }
