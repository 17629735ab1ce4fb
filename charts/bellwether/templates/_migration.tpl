{{/*
Returns the DaemonSets of this release that have the selector of MetalLB's chart, by name, as JSON; {} if there is none, or if Helm only renders.
*/}}
{{- define "bellwether.runningSpeakers" -}}
{{- $found := dict -}}
{{- if .Release.IsUpgrade -}}
{{- range (lookup "apps/v1" "DaemonSet" .Release.Namespace "").items -}}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" . -}}
{{- $component := dig "spec" "selector" "matchLabels" "app.kubernetes.io/component" "" . -}}
{{- if and (eq $release $.Release.Name) (eq $component "speaker") -}}{{- $_ := set $found .metadata.name . -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end }}

{{/* Refuses an upgrade that would delete the running speakers, or fail halfway: (list $ DAEMONSET), with the new one. */}}
{{- define "bellwether.keepSpeakers" -}}
{{- $root := index . 0 -}}
{{- $new := index . 1 -}}
{{- $running := fromJson (include "bellwether.runningSpeakers" $root) -}}
{{- range $running -}}
{{- if and (hasKey $running $new.metadata.name) (ne .metadata.name $new.metadata.name) -}}
{{- /* A parent chart may render the other DaemonSet itself. */ -}}
{{- if not (or (contains "/charts/" $root.Template.BasePath) (eq (get .metadata.annotations "helm.sh/resource-policy") "keep")) -}}
{{- fail (printf "this upgrade would delete the DaemonSet %s, since this chart has only %s: delete it first, or annotate it with helm.sh/resource-policy=keep" .metadata.name $new.metadata.name) -}}
{{- end -}}
{{- else if not $root.Values.metallbNames -}}
{{- fail (printf "this upgrade would delete the DaemonSet %s with all speakers: set metallbNames=true. In a parent chart, also give the dependency `alias: metallb`" .metadata.name) -}}
{{- else if or (ne .metadata.name $new.metadata.name) (ne (toJson .spec.selector) (toJson $new.spec.selector)) -}}
{{- fail (printf "this upgrade would change the name or the selector of the DaemonSet %s: set fullnameOverride=%s and nameOverride=%s" .metadata.name (trimSuffix "-speaker" .metadata.name) (get .spec.selector.matchLabels "app.kubernetes.io/name")) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Returns the images of MetalLB's speakers in this release, each followed by a space. */}}
{{- define "bellwether.metallbImages" -}}
{{- range fromJson (include "bellwether.runningSpeakers" .) -}}
{{- range .spec.template.spec.containers -}}
{{- if and (hasSuffix "speaker" .name) (not (contains "speaker.js" (toJson .command))) -}}{{- printf "%s " .image -}}{{- end -}}
{{- end -}}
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
