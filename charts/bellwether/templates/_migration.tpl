{{/*
Returns the DaemonSet of this release that has the selector of MetalLB's chart, as JSON; {} if there is none, or if Helm only renders.
*/}}
{{- define "bellwether.runningSpeakers" -}}
{{- $found := dict -}}
{{- if .Release.IsUpgrade -}}
{{- range (lookup "apps/v1" "DaemonSet" .Release.Namespace "").items -}}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" . -}}
{{- $component := dig "spec" "selector" "matchLabels" "app.kubernetes.io/component" "" . -}}
{{- if and (eq $release $.Release.Name) (eq $component "speaker") -}}{{- $found = . -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end }}

{{/* Refuses an upgrade that would delete the running speakers, or fail halfway: (list $ DAEMONSET), with the new one. */}}
{{- define "bellwether.keepSpeakers" -}}
{{- $root := index . 0 -}}
{{- $new := index . 1 -}}
{{- with fromJson (include "bellwether.runningSpeakers" $root) -}}
{{- if not $root.Values.metallbNames -}}
{{- fail (printf "this upgrade would delete the DaemonSet %s with all speakers: set metallbNames=true. In a parent chart, also give the dependency `alias: metallb`" .metadata.name) -}}
{{- end -}}
{{- if or (ne .metadata.name $new.metadata.name) (ne (toJson .spec.selector) (toJson $new.spec.selector)) -}}
{{- fail (printf "this upgrade would change the name or the selector of the DaemonSet %s: set fullnameOverride=%s and nameOverride=%s" .metadata.name (trimSuffix "-speaker" .metadata.name) (get .spec.selector.matchLabels "app.kubernetes.io/name")) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Returns the image of the speakers if this upgrade replaces MetalLB, else nothing. */}}
{{- define "bellwether.metallbImage" -}}
{{- range dig "spec" "template" "spec" "containers" list (fromJson (include "bellwether.runningSpeakers" .)) -}}
{{- if and (hasSuffix "speaker" .name) (not (contains "speaker.js" (toJson .command))) -}}{{- .image -}}{{- end -}}
{{- end -}}
{{- end }}

{{/*
Returns true for a probe from a copy of MetalLB's values.yaml: (list $ PROBE). Its timeout of 1 s would restart the programs of an
overloaded node.
*/}}
{{- define "bellwether.isMetallbProbe" -}}
{{- $probe := index . 1 -}}
{{- $numbers := list $probe.failureThreshold $probe.initialDelaySeconds $probe.periodSeconds $probe.successThreshold $probe.timeoutSeconds -}}
{{- if and (index . 0).Values.metallbNames (eq (toJson $numbers) "[3,10,10,1,1]") -}}true{{- end -}}
{{- end }}

{{/* Returns the scheme of the metrics, from the values of `controller` or `speaker`. MetalLB before 0.16 served them by HTTP. */}}
{{- define "bellwether.metricsScheme" -}}
{{- ternary "http" "https" (has "--metrics-secure=false" .extraArgs) -}}
{{- end }}
