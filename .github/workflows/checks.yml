# Checks and tests of each pull request and release, and each week. The end-to-end tests create clusters in network namespaces, as root.
name: checks
on:
  pull_request:
  push: { branches: [main] }
  schedule: [{ cron: '23 3 * * 6' }]
  workflow_dispatch:
  workflow_call:
permissions: { contents: read }
# The tests of the last release must not be skipped here.
env: { NEED_HISTORY: 1 }
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # Debian, as in the Dockerfile.
    container:
      image: docker.io/library/node:26-bookworm-slim
      # The runner's first process does not reap the daemons of a lab that have ended.
      options: --privileged --init
      # containerd cannot put its overlays on that of the container. The runner has not loaded br_netfilter.
      volumes: [/var/lib/bellwether-lab, '/lib/modules:/lib/modules:ro']
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git kmod make
      - run: modprobe br_netfilter
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Take the parent of a tag, whose own image does not exist yet
        if: github.ref_type == 'tag'
        run: git checkout HEAD^
      - run: make test NO_SKIP=1
      - run: make test-long NO_SKIP=1
  test-install:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: docker.io/library/node:26-bookworm-slim
      options: --privileged --init
      volumes: [/var/lib/bellwether-lab, '/lib/modules:/lib/modules:ro']
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git kmod make
      - run: modprobe br_netfilter
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Take the parent of a tag, whose own image does not exist yet
        if: github.ref_type == 'tag'
        run: git checkout HEAD^
      - run: make test-install NO_SKIP=1
  # The newest version of test/support/lab/software/versions.ts.
  newest-kubernetes:
    if: github.ref_type != 'tag' && (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: docker.io/library/node:26-bookworm-slim
      options: --privileged --init
      volumes: [/var/lib/bellwether-lab, '/lib/modules:/lib/modules:ro']
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git kmod make
      - run: modprobe br_netfilter
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make test K8S=1.38 NO_SKIP=1
  # A tag is published only after the upgrade from the last release. The weekly run has all parts.
  soak-parts:
    if: github.ref_type == 'tag' || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      parts: ${{ github.ref_type == 'tag' && '["upgrade"]' || steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - id: list
        shell: bash
        run: |
          make deps
          make soak-parts | jq -Rrn '"parts=" + ([inputs | split(" ")[0]] | tojson)' >> "$GITHUB_OUTPUT"
  soak:
    needs: soak-parts
    strategy:
      fail-fast: false
      matrix: { part: '${{ fromJSON(needs.soak-parts.outputs.parts) }}' }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: docker.io/library/node:26-bookworm-slim
      options: --privileged --init
      volumes: [/var/lib/bellwether-lab, '/lib/modules:/lib/modules:ro']
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git kmod make
      - run: modprobe br_netfilter
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Take the parent of a tag, whose own image does not exist yet
        if: github.ref_type == 'tag'
        run: git checkout HEAD^
      - run: make soak PARTS="$PART" NO_SKIP=1
        env: { PART: '${{ matrix.part }}' }
  codeql:
    if: github.ref_type != 'tag'
    runs-on: ubuntu-24.04
    permissions: { contents: read, security-events: write }
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: github/codeql-action/init@536ab0cf61cdc964bbc218ac93b5274e7c297b2c # v4.39.7
        with: { languages: 'javascript-typescript, actions', build-mode: none }
      - uses: github/codeql-action/analyze@536ab0cf61cdc964bbc218ac93b5274e7c297b2c # v4.39.7
