# A tag of `make tag` publishes a release: image and charts in the registry of GitHub, all other files on its page. cosign
# signs with the identity of this workflow.
name: release
on:
  push: { tags: ['v*'] }
permissions: {}
jobs:
  checks:
    # A called workflow needs the permissions of all its jobs, also of those that it skips.
    permissions: { contents: read, security-events: write }
    uses: ./.github/workflows/checks.yml
  plugin:
    permissions: { contents: read }
    uses: ./.github/workflows/plugin.yml
  release:
    needs: [checks, plugin]
    outputs: { registry: '${{ steps.tag.outputs.registry }}' }
    permissions: { contents: write, packages: write, id-token: write }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - id: tag
        run: |
          grep -q '^ghcr.io/' IMAGE || { echo '::error::Create the tag by make tag: see CONTRIBUTING.md'; exit 1; }
          echo "registry=$(dirname "$(cat IMAGE)")" >> "$GITHUB_OUTPUT"
      - run: sudo --preserve-env docker login ghcr.io --username '${{ github.actor }}' --password-stdin <<< "$TOKEN"
        env: { TOKEN: '${{ github.token }}' }
      - run: sudo --preserve-env make release VERSION="${GITHUB_REF_NAME#v}"
      - run: gh release create "$GITHUB_REF_NAME" ${{ contains(github.ref_name, '-') && '--prerelease' || '' }} --notes-file dist/release/release-notes.md dist/release/*
        env: { GH_TOKEN: '${{ github.token }}' }
  # This job has another runner, and so no login.
  pull:
    needs: release
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    env: { REGISTRY: '${{ needs.release.outputs.registry }}' }
    steps:
      - run: |
          version=${GITHUB_REF_NAME#v}
          curl -fsSLO "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/v$version/bellwether-full.yaml"
          docker pull "$REGISTRY/bellwether:$version"
          helm pull "oci://$REGISTRY/charts/bellwether" --version "$version"
          helm pull "oci://$REGISTRY/charts/metallb" --version "$version"
      - if: failure()
        run: echo '::error::Make the repository and the packages bellwether, charts/bellwether and charts/metallb public, then run this job again'
