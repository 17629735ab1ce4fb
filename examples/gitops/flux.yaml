# A new installation by Flux (docs/install.md#flux-or-argo-cd). Put this file into the folder of your cluster, and adjust both paths.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: bellwether, namespace: flux-system }
spec:
  interval: 1h
  retryInterval: 1m
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./bellwether/flux-release
  prune: true
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: bellwether-pools, namespace: flux-system }
spec:
  # No dependsOn: it would hold back a corrected BGPPeer while a speaker is not ready.
  interval: 1h
  retryInterval: 1m # until Helm has installed the chart, which has the CRDs
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./bellwether/pools
  prune: true
