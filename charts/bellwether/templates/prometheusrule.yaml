{{- include "bellwether.defaults" . }}
{{- $values := .Values.prometheus.prometheusRule }}
{{- if $values.enabled }}
{{- $object := fromYaml (include "bellwether.text" (list $ "prometheus-rule.yaml")) }}
{{- $_ := mergeOverwrite $object.metadata.labels $values.additionalLabels }}
{{- with $values.annotations }}{{- $_ := set $object.metadata "annotations" . }}{{- end }}
{{- $groups := list }}
{{- range $group := $object.spec.groups }}
{{- if eq $group.name "bellwether.rules" }}
{{- $rules := list }}
{{- range $group.rules }}
{{- if or $.Values.speaker.enabled (ne (get . "alert") "BellwetherNoSpeaker") }}{{- $rules = append $rules . }}{{- end }}
{{- end }}
{{- $_ := set $group "rules" $rules }}
{{- if $values.bellwether.enabled }}{{- $groups = append $groups $group }}{{- end }}
{{- else }}
{{- $rules := list }}
{{- range $rule := $group.rules }}
{{- $usage := hasPrefix "MetalLBAddressPoolUsage" $rule.alert }}
{{- $key := ternary "addressPoolUsage" ($rule.alert | trimPrefix "MetalLB" | replace "BGP" "bgp" | untitle) $usage }}
{{- $own := get $values $key }}
{{- if $own.enabled }}
{{- with $own.labels }}{{- $_ := mergeOverwrite $rule.labels . }}{{- end }}
{{- if not $values.addressPoolExhausted.enabled }}{{- $_ := set $rule "expr" (trimSuffix " < 100" $rule.expr) }}{{- end }}
{{- $variants := list }}
{{- if not (and $usage $own.thresholds) }}
{{- $variants = list $rule }}
{{- else if eq $rule.alert "MetalLBAddressPoolUsage75Percent" }}
{{- range $own.thresholds }}
{{- $percent := printf "%v" .percent }}
{{- $one := fromJson (toJson $rule | replace "75" $percent) }}
{{- $_ := set $one "labels" (.labels | default $rule.labels) }}
{{- $variants = append $variants $one }}
{{- end }}
{{- end }}
{{- /* After the threshold, which would replace a 75 in the name of a pool, too. */}}
{{- range $one := $variants }}
{{- with $own.excludePools }}
{{- $_ := set $one "expr" ($one.expr | replace "_total)" (printf "_total{pool!~%q})" .)) }}
{{- end }}
{{- $rules = append $rules $one }}
{{- end }}
{{- end }}
{{- end }}
{{- with $rules }}{{- $groups = append $groups (dict "name" $group.name "interval" $group.interval "rules" .) }}{{- end }}
{{- end }}
{{- end }}
{{- with $values.extraAlerts }}{{- $groups = append $groups (dict "name" "extra.rules" "rules" .) }}{{- end }}
{{- $_ := set $object.spec "groups" $groups }}
---
{{ toYaml $object }}
{{- end }}
