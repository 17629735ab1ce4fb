{{- include "bellwether.defaults" . }}
{{- $prometheus := .Values.prometheus }}
{{- $files := dict "service-monitors.yaml" $prometheus.serviceMonitor "pod-monitors.yaml" $prometheus.podMonitor }}
{{- range $file, $values := $files }}
{{- if $values.enabled }}
{{- range $text := regexSplit "(?m)^---\n" (include "bellwether.text" (list $ $file)) -1 }}
{{- $object := fromYaml $text }}
{{- if hasSuffix "Monitor" $object.kind }}
{{- $own := get $values (include "bellwether.component" $object.metadata.labels) | default $values }}
{{- $_ := mergeOverwrite $object.metadata.labels $own.additionalLabels }}
{{- with $own.annotations }}{{- $_ := set $object.metadata "annotations" . }}{{- end }}
{{- $_ := set $object.spec "jobLabel" $values.jobLabel }}
{{- range $endpoint := $object.spec.endpoints | default $object.spec.podMetricsEndpoints }}
{{- with $own.tlsConfig }}{{- $_ := set $endpoint "tlsConfig" . }}{{- end }}
{{- if eq (include "bellwether.metricsScheme" (get $.Values (include "bellwether.component" $object.metadata.labels))) "http" }}
{{- $_ := set $endpoint "scheme" "http" }}
{{- range list "authorization" "bearerTokenFile" "tlsConfig" }}{{- $_ := unset $endpoint . }}{{- end }}
{{- end }}
{{- range $field := list "interval" "metricRelabelings" }}
{{- with get $values $field }}{{- $_ := set $endpoint $field . }}{{- end }}
{{- end }}
{{- with $values.relabelings }}{{- $_ := set $endpoint "relabelings" (concat $endpoint.relabelings .) }}{{- end }}
{{- end }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
{{- end }}
{{- $findsPods := and $prometheus.podMonitor.enabled $prometheus.serviceAccount $prometheus.namespace }}
{{- if and (or $prometheus.serviceMonitor.enabled $findsPods) $prometheus.rbacPrometheus }}
{{- $name := required "prometheus.serviceAccount: expected the name of Prometheus' service account while prometheus.serviceMonitor.enabled and prometheus.rbacPrometheus are true" $prometheus.serviceAccount }}
{{- $namespace := required "prometheus.namespace: expected the namespace of Prometheus' service account while prometheus.serviceMonitor.enabled and prometheus.rbacPrometheus are true" $prometheus.namespace }}
{{- range $text := regexSplit "(?m)^---\n" (include "bellwether.text" (list $ "rbac.yaml")) -1 }}
{{- $object := fromYaml $text }}
{{- range $object.subjects }}{{- $_ := set . "name" $name }}{{- $_ := set . "namespace" $namespace }}{{- end }}
{{- /* Earlier charts left these roles to the users of podMonitor, and Helm refuses an object that the release does not own. */}}
{{- $existing := lookup $object.apiVersion $object.kind ($object.metadata.namespace | default "") $object.metadata.name }}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $existing }}
{{- if or $prometheus.serviceMonitor.enabled (not $existing) (eq $release $.Release.Name) }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
{{- end }}
