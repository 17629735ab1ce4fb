# Weekly run of `make demo` and `make test` in a minimal Debian, as root and as a user. The job has no container, because
# network namespaces inherit only the sysctls of the machine itself.
name: hosts
on:
  schedule: [{ cron: '37 4 * * 0' }]
  workflow_dispatch:
permissions: { contents: read }
jobs:
  debian:
    strategy:
      fail-fast: false
      matrix: { release: [bookworm, trixie] }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - run: sudo modprobe br_netfilter
      - run: sudo make test-host RELEASE="$RELEASE"
        env: { RELEASE: '${{ matrix.release }}' }
  # The command of docs/plugin.md. npm 12 runs the script `prepare` of a Git URL only through a gap that a release may close.
  npm-12:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container:
      image: docker.io/library/node:26-bookworm-slim
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git make
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: git config --global --add safe.directory '*'
      - name: Install the plugin from the Git URL
        run: |
          cd "$(mktemp -d)"
          npm install --global npm@12
          npm install --global --install-links --allow-git=all "git+file://$GITHUB_WORKSPACE"
          kubectl-bellwether version
