# Stored format 1 (`status.kept`), as the controller of 3b3c75d wrote it.
recordedAt: 2027-01-05T14:10:00Z
ipaddresspools:
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: metallb-system
      name: p
      annotations:
        bellwether.io/keep-addresses: 24h
        bellwether.io/warn-at-usage: 25,75
    spec:
      addresses:
        - 10.0.0.0/28
        - fd00::/124
    status:
      kept:
        - service: d/deleted
          addresses:
            - 10.0.0.1
          until: 2027-01-06T14:06:18.158Z
      assignedIPv4: 3
      assignedIPv6: 1
      availableIPv4: 12
      availableIPv6: 15
      usage:
        used: 3 IPv4, 1 IPv6
        free: 12 IPv4, 15 IPv6
        total: 16 IPv4, 16 IPv6
      conditions:
        - type: UsageHigh
          status: 'True'
          reason: AtLeast25Percent
          message: 4 of 16 IPv4 addresses taken (25 %)
          lastTransitionTime: 2027-01-05T14:03:54.460Z
services:
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: plain
      annotations:
        metallb.io/ip-allocated-from-pool: p
    spec:
      type: LoadBalancer
      clusterIPs:
        - 10.96.0.7
      ipFamilies:
        - IPv4
      ports:
        - port: 80
    status:
      loadBalancer:
        ingress:
          - ip: 10.0.0.0
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: dual
      annotations:
        metallb.io/ip-allocated-from-pool: p
    spec:
      type: LoadBalancer
      clusterIPs:
        - 10.96.0.7
        - fd00:96::7
      ipFamilies:
        - IPv4
        - IPv6
      ports:
        - port: 80
      ipFamilyPolicy: RequireDualStack
    status:
      loadBalancer:
        ingress:
          - ip: 10.0.0.2
          - ip: 'fd00::'
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: http
      annotations:
        metallb.io/allow-shared-ip: k
        metallb.io/ip-allocated-from-pool: p
    spec:
      type: LoadBalancer
      clusterIPs:
        - 10.96.0.7
      ipFamilies:
        - IPv4
      ports:
        - port: 80
    status:
      loadBalancer:
        ingress:
          - ip: 10.0.0.3
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: https
      annotations:
        metallb.io/allow-shared-ip: k
        metallb.io/loadBalancerIPs: 10.0.0.3
        metallb.io/ip-allocated-from-pool: p
    spec:
      type: LoadBalancer
      clusterIPs:
        - 10.96.0.7
      ipFamilies:
        - IPv4
      ports:
        - port: 443
    status:
      loadBalancer:
        ingress:
          - ip: 10.0.0.3
