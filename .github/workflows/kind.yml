# Weekly run of the tutorial on kind, with an image of `docker build`. The runner has Docker, kind and kubectl.
# This workflow has not run yet, so releases do not depend on it.
name: kind
on:
  schedule: [{ cron: '7 4 * * 0' }]
  workflow_dispatch:
permissions: { contents: read }
jobs:
  tutorial:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - run: make deps
      - run: sh tools/node.sh test/host/kind-tutorial.ts
      - if: failure()
        run: |
          kubectl get nodes,pods,services --all-namespaces --output wide
          kubectl --namespace metallb-system logs --selector app=metallb --all-containers --prefix --tail 200
