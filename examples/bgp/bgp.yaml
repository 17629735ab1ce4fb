apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: bgp-pool
  namespace: metallb-system
spec:
  addresses:
    - 172.30.0.10-172.30.0.250 # not in a subnet of nodes or clients
  autoAssign: false # only for Services that request this pool
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: fast
  namespace: metallb-system
spec: { transmitInterval: 300, receiveInterval: 300, detectMultiplier: 3 }
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: router
  namespace: metallb-system
spec:
  myASN: 65001 # the nodes
  peerASN: 65000 # the router
  peerAddress: 172.18.0.1
  bfdProfile: fast # the router removes a failed node after 0.9 s; delete this line if it has no BFD
  enableGracefulRestart: true # it keeps the routes while a speaker is updated
  holdTime: 20s # a router without BFD removes a failed node after this time
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata:
  name: bgpadver
  namespace: metallb-system
spec:
  ipAddressPools: # default: all pools
    - bgp-pool
