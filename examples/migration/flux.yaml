# A HelmRelease of MetalLB after the switch (docs/migration.md#flux). Keep its name, its namespaces and your values.
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: { name: bellwether, namespace: metallb-system }
spec: { type: oci, url: 'oci://registry.example.com/charts' }
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: { name: metallb, namespace: metallb-system }
spec:
  interval: 1h
  chart:
    spec:
      # Bellwether's chart. With another name, Flux uninstalls the release, which deletes all pools.
      chart: metallb
      version: 0.1.0
      sourceRef: { kind: HelmRepository, name: bellwether }
  values:
    metallbNames: true
    image: { repository: registry.example.com/bellwether, tag: '0.1.0' }
    connectionForwarding: true # open connections survive when an address moves
    speaker: { releaseCordoned: true } # kubectl drain moves the layer 2 addresses
    deadNodes: protect # sets the pods of a failed node to not ready
