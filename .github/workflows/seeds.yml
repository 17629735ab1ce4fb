# Nightly search of the simulation with new seeds. The log has the first seed, each seed that fails, and the first of these shrunk to a few steps.
name: seeds
on:
  schedule: [{ cron: '43 2 * * *' }]
  workflow_dispatch:
permissions: { contents: read }
jobs:
  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - run: make seeds MINUTES=90
      - run: sh tools/node.sh test/simulation/product/edits/search.ts
        if: ${{ !cancelled() }}
  alerts:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - run: sudo apt-get update && sudo apt-get install --yes prometheus
      - run: make deps
      - run: sh tools/node.sh test/cluster/monitoring/clients/search.ts
      - run: sh tools/node.sh test/cluster/monitoring/clients/search.ts --count 200
        if: ${{ !cancelled() }}
