# Nightly search of the simulation with new seeds. The log has the first seed, and a failure shrunk to a few steps.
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
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: { persist-credentials: false }
      - run: make seeds COUNT=2000
