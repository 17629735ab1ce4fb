# A parent chart after the switch (docs/migration.md#parent-chart).
apiVersion: v2
name: network
version: 1.0.0
dependencies:
  - name: bellwether
    # Without it, Helm ignores all values below `metallb`.
    alias: metallb
    version: '*'
    repository: file://../../../charts/bellwether
