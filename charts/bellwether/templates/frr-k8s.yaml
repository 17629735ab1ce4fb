{{- include "bellwether.defaults" . }}
{{- include "bellwether.keepFrrK8s" . }}
{{- include "bellwether.requireFrrK8s" . }}
{{- if and (eq .Values.speaker.bgpBackend "frr-k8s") .Values.speaker.enabled .Values.rbac.create }}
{{- $account := include "bellwether.serviceAccount" (list $ "speaker") }}
{{- range $text := regexSplit "(?m)^---\n" (include "bellwether.text" (list $ "frr-k8s-rbac.yaml")) -1 }}
{{- $object := fromYaml $text }}
{{- if and $object.metadata.namespace $.Values.frrk8s.namespace }}
{{- $_ := set $object.metadata "namespace" $.Values.frrk8s.namespace }}
{{- end }}
{{- range $object.subjects }}{{- $_ := set . "name" $account }}{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
