# Stored format 6 (displaced Services, `status.deleted`), as its first controller wrote it.
recordedAt: 2027-01-05T14:15:18.000Z
ipaddresspools:
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: metallb-system
      name: p
      annotations:
        bellwether.io/retain-addresses: 24h
        bellwether.io/warn-at-usage: 25,75
    spec:
      addresses:
        - 10.0.0.0/28
        - fd00::/124
    status:
      holders:
        - address: 10.0.0.0
          services:
            - d/plain
        - address: 10.0.0.2
          services:
            - d/dual
        - address: 10.0.0.3
          services:
            - d/http
            - d/https
        - address: 10.0.0.4
          services:
            - d/several
        - address: 10.0.0.5
          services:
            - d/several
        - address: 10.0.0.6
          services:
            - d/several
        - address: fd00::1
          services:
            - d/dual
      holdersOmitted: 0
      retained:
        - service: d/deleted
          addresses:
            - 10.0.0.1
          until: 2027-01-06T14:07:06.158Z
      usageThreshold: 25
      assignedIPv4: 6
      assignedIPv6: 1
      availableIPv4: 9
      availableIPv6: 14
      usage:
        used: 6 IPv4, 1 IPv6
        free: 9 IPv4, 14 IPv6
        total: 16 IPv4, 16 IPv6
      conditions:
        - type: UsageHigh
          status: 'True'
          reason: ThresholdReached
          message: 7 of 16 IPv4 addresses in use (43 %)
          lastTransitionTime: 2027-01-05T14:03:54.907Z
      retainedLimits:
        - namespace: d
          services: 7
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: metallb-system
      name: follows
      annotations:
        bellwether.io/prefix-from: eth0
    spec:
      addresses:
        - ::10:0/124
      autoAssign: false
    status:
      prefix: 2001:db8::/64
      assignedIPv4: 0
      assignedIPv6: 1
      availableIPv4: 0
      availableIPv6: 15
      usage:
        used: '1'
        free: '15'
        total: '16'
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: metallb-system
      name: spare
      annotations: {}
    spec:
      addresses:
        - 10.0.9.0/28
      serviceAllocation:
        namespaces:
          - d
    status:
      assignedIPv4: 1
      assignedIPv6: 0
      availableIPv4: 15
      availableIPv6: 0
      usage:
        used: '1'
        free: '15'
        total: '16'
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: metallb-system
      name: typo
      annotations: {}
    spec:
      addresses:
        - 10.0.7.8/29
      autoAssign: false
    status:
      assignedIPv4: 1
      assignedIPv6: 0
      availableIPv4: 7
      availableIPv6: 0
      usage:
        used: '1'
        free: '7'
        total: '8'
      deleted:
        - service: d/gone
          addresses:
            - 10.0.7.12
services:
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: plain
      annotations:
        metallb.io/ip-allocated-from-pool: p
        bellwether.io/previous-addresses: '{"service":"d/plain","addresses":["10.0.0.0"]}'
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
        bellwether.io/previous-addresses: '{"service":"d/dual","addresses":["10.0.0.2","fd00::1"]}'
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
          - ip: fd00::1
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: http
      annotations:
        metallb.io/allow-shared-ip: k
        metallb.io/ip-allocated-from-pool: p
        bellwether.io/previous-addresses: '{"service":"d/http","addresses":["10.0.0.3"]}'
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
      conditions:
        - type: bellwether.io/Granted
          status: 'True'
          reason: Recorded
          lastTransitionTime: 2027-01-05T14:05:30.158Z
          message: '[{"addresses":["10.0.0.3"],"sharing":"daf5e8ca0e7e4b0370e7e15852ff9727","ports":"TCP/80"}]'
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: https
      annotations:
        metallb.io/allow-shared-ip: k
        metallb.io/loadBalancerIPs: 10.0.0.3
        metallb.io/ip-allocated-from-pool: p
        bellwether.io/previous-addresses: '{"service":"d/https","addresses":["10.0.0.3"]}'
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
      conditions:
        - type: bellwether.io/Granted
          status: 'True'
          reason: Recorded
          lastTransitionTime: 2027-01-05T14:05:54.158Z
          message: '[{"addresses":["10.0.0.3"],"sharing":"a54070a2bd7f771a13f3e3ff5088f368","ports":"TCP/443"}]'
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: several
      annotations:
        bellwether.io/address-count: '3'
        metallb.io/ip-allocated-from-pool: p
        bellwether.io/previous-addresses: '{"service":"d/several","addresses":["10.0.0.4","10.0.0.5","10.0.0.6"]}'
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
          - ip: 10.0.0.4
          - ip: 10.0.0.5
          - ip: 10.0.0.6
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: prefixed
      annotations:
        metallb.io/address-pool: follows
        metallb.io/ip-allocated-from-pool: follows
        bellwether.io/previous-addresses: '{"service":"d/prefixed","addresses":["2001:db8::10:0"]}'
    spec:
      type: LoadBalancer
      clusterIPs:
        - fd00:96::8
      ipFamilies:
        - IPv6
      ports:
        - port: 80
    status:
      loadBalancer:
        ingress:
          - ip: 2001:db8::10:0
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: moved
      annotations:
        metallb.io/ip-allocated-from-pool: spare
        bellwether.io/previous-addresses: '{"service":"d/moved","addresses":["10.0.9.0"],"givenUp":["10.0.8.9","10.0.8.3"]}'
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
          - ip: 10.0.9.0
  - metadata:
      creationTimestamp: 2026-01-01T00:00:00Z
      namespace: d
      name: displaced
      annotations:
        metallb.io/address-pool: typo
        metallb.io/ip-allocated-from-pool: typo
        bellwether.io/previous-addresses: '{"service":"d/displaced","addresses":["10.0.7.0"],"request":"typo","until":"2027-01-06T14:13:59.000Z","givenUp":["10.0.7.8"]}'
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
          - ip: 10.0.7.8
