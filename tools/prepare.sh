#!/bin/sh
# Builds the kubectl plugin when npm packs this repository, or installs it from a Git URL.
set -eu

[ -d node_modules/esbuild ] ||
  npm ci --global=false --location=project --prefix=. --include=dev --ignore-scripts --dry-run=false >&2
sh tools/node.sh tools/plugin.ts
