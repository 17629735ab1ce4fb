# Starts each executable of the plugin on its system: before a release, and each week.
name: plugin
on:
  schedule: [{ cron: '53 4 * * 0' }]
  workflow_dispatch:
  workflow_call:
permissions: { contents: read }
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - run: make executables
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with: { name: plugin-archives, path: dist/plugin-archives, retention-days: 1 }
  start:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { platform: linux_amd64, runner: ubuntu-24.04 }
          - { platform: linux_arm64, runner: ubuntu-24.04-arm }
          - { platform: darwin_arm64, runner: macos-26 }
          - { platform: windows_amd64, runner: windows-2025 }
          - { platform: windows_amd64, runner: windows-11-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with: { name: plugin-archives }
      - shell: bash
        env: { PLATFORM: '${{ matrix.platform }}' }
        run: |
          tar -xzf "kubectl-bellwether_$PLATFORM.tar.gz"
          kubectl-bellwether/kubectl-bellwether version | tee version.txt
          grep -q '^plugin ' version.txt
