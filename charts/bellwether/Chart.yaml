apiVersion: v2
name: bellwether
description: Load balancer for bare-metal Kubernetes clusters, compatible with MetalLB
type: application
version: 0.1.0
appVersion: 0.1.0
# The oldest version that the tests run with.
kubeVersion: '>= 1.31.0-0'
keywords: [metallb, load-balancer, bare-metal, layer2]
