# A new installation by Argo CD (docs/install.md#flux-or-argo-cd): the chart, and the pools from your Git repository.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: bellwether, namespace: argocd }
spec:
  project: default
  destination: { server: 'https://kubernetes.default.svc', namespace: metallb-system }
  sources:
    - repoURL: registry.example.com/charts
      chart: bellwether
      targetRevision: 0.1.0
      helm:
        valuesObject:
          image: { repository: registry.example.com/bellwether, tag: '0.1.0' }
          connectionForwarding: true # open connections survive when an address moves
          speaker: { releaseCordoned: true } # kubectl drain moves the layer 2 addresses
          deadNodes: protect # sets the pods of a failed node to not ready
    - repoURL: https://git.example.org/cluster.git # your repository
      targetRevision: HEAD
      path: bellwether/pools
  syncPolicy:
    automated: { prune: true }
    # The pools are refused until the webhook runs. `refresh` lets each attempt use the newest commit, and needs Argo CD 3.2 or newer.
    retry: { limit: 20, refresh: true, backoff: { duration: 10s, factor: 2, maxDuration: 1m } }
    syncOptions: [CreateNamespace=true]
    managedNamespaceMetadata:
      labels: { pod-security.kubernetes.io/enforce: privileged }
