# MetalLB's manifest has this Secret, too: without it, pruning would delete the CA certificate of the webhooks.
apiVersion: v1
kind: Secret
metadata:
  name: metallb-webhook-cert
  namespace: metallb-system
