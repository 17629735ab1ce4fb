{{- include "bellwether.defaults" . }}
{{- if and .Values.controller.enabled (ne .Values.controller.webhookMode "disabled") }}
{{- /* Two controllers would both assign addresses, and --take-ownership would take this object from the other one. */}}
{{- $other := lookup "admissionregistration.k8s.io/v1" "ValidatingWebhookConfiguration" "" "metallb-webhook-configuration" | default dict }}
{{- range $other.webhooks }}
{{- $namespace := dig "clientConfig" "service" "namespace" $.Release.Namespace . }}
{{- if ne $namespace $.Release.Namespace }}
{{- fail (printf "Bellwether or MetalLB already runs in namespace %s: a cluster can have only one; use that namespace, or uninstall the other one first" $namespace) }}
{{- end }}
{{- end }}
{{- range $text := regexSplit "(?m)^---\n" (include "bellwether.text" (list $ "40-webhooks.yaml")) -1 }}
{{- $object := fromYaml $text }}
{{- range $object.webhooks }}
{{- if ne .name "servicewarnings.bellwether.io" }}{{- $_ := set . "failurePolicy" $.Values.crds.validationFailurePolicy }}{{- end }}
{{- end }}
---
{{ toYaml $object }}
{{- end }}
{{- if .Values.metallbNames }}
{{- /* MetalLB's chart has this Secret, too: without it, an upgrade would delete the CA certificate. */}}
---
apiVersion: v1
kind: Secret
metadata:
  name: metallb-webhook-cert
  namespace: {{ .Release.Namespace | quote }}
{{- end }}
{{- end }}
