# Publishes the manual on GitHub Pages (site/README.md). It runs after a release, so its failure blocks none.
name: site
on:
  workflow_run: { workflows: [release], types: [completed] }
  workflow_dispatch:
permissions: {}
concurrency: site
jobs:
  build:
    # Only a pushed tag counts, never a pull request. The tag of a prerelease contains a hyphen.
    if: >-
      github.event_name == 'workflow_dispatch' ||
      (github.event.workflow_run.event == 'push' &&
      github.event.workflow_run.conclusion == 'success' &&
      !contains(github.event.workflow_run.head_branch, '-'))
    permissions: { contents: read, pages: read }
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    env: { COMMIT: '${{ github.event.workflow_run.head_sha || github.sha }}' }
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false, ref: '${{ env.COMMIT }}' }
      - run: |
          url=$(gh api "repos/$GITHUB_REPOSITORY/pages" --jq .html_url)
          echo "SITE_PATH=$(cut -d / -f 4- <<< "$url")" >> "$GITHUB_ENV"
        env: { GH_TOKEN: '${{ github.token }}' }
      - run: make site SOURCE_URL="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$COMMIT"
      - uses: actions/upload-pages-artifact@184611a949513b20f61dfa428290541c8711cfdf # v5.0.1
        with: { path: dist/site }
  publish:
    needs: build
    permissions: { pages: write, id-token: write }
    environment: { name: github-pages, url: '${{ steps.pages.outputs.page_url }}' }
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - id: pages
        uses: actions/deploy-pages@368f82528645a54fb793d4d04e342629a3f51346 # v5.0.1
