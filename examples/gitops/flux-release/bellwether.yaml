# The chart, with what the full manifest has. ../flux.yaml applies this folder.
apiVersion: v1
kind: Namespace
metadata:
  name: metallb-system
  labels: { pod-security.kubernetes.io/enforce: privileged }
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: { name: bellwether, namespace: metallb-system }
spec: { type: oci, url: 'oci://registry.example.com/charts' }
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: { name: bellwether, namespace: metallb-system }
spec:
  interval: 1h
  # Otherwise, one timeout ends the installation for good. It needs Flux 2.7 or newer.
  install: { strategy: { name: RetryOnFailure } }
  chart:
    spec:
      chart: bellwether
      version: 0.1.0
      sourceRef: { kind: HelmRepository, name: bellwether }
  values:
    image: { repository: registry.example.com/bellwether, tag: '0.1.0' }
    connectionForwarding: true # open connections survive when an address moves
    speaker: { releaseCordoned: true } # kubectl drain moves the layer 2 addresses
    deadNodes: protect # sets the pods of a failed node to not ready
