# No sync wave: Argo CD would wait for all speakers to be ready, and apply no later commit meanwhile.
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: ip-pool
  namespace: metallb-system
spec:
  addresses:
    - 172.18.0.10-172.18.0.30 # unused addresses of your network
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata:
  name: l2adver
  namespace: metallb-system
spec:
  ipAddressPools: [ip-pool]
