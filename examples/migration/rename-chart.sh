#!/bin/sh
# Copies Bellwether's chart to FOLDER/metallb, under the name of MetalLB's chart and with metallbNames as the default.
# Flux uninstalls a release whose chart gets another name (docs/migration.md#flux).
set -eu
usage='usage: rename-chart.sh CHART FOLDER'
chart=${1:?$usage}
copy=${2:?$usage}/metallb
mkdir -p "$copy"
cp -R "$chart/." "$copy"
sed 's/^name: bellwether/name: metallb/' "$chart/Chart.yaml" > "$copy/Chart.yaml"
sed 's/^metallbNames: false/metallbNames: true/' "$chart/values.yaml" > "$copy/values.yaml"
