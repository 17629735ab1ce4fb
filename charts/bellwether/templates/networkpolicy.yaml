{{- include "bellwether.defaults" . }}
{{- if .Values.networkpolicies.enabled }}
{{- $object := fromYaml (include "bellwether.text" (list $ "network-policy.yaml")) }}
{{- range $egress := $object.spec.egress }}
{{- range $egress.ports }}{{- if eq (int .port) 6443 }}{{- $_ := set . "port" $.Values.networkpolicies.apiPort }}{{- end }}{{- end }}
{{- end }}
---
{{ toYaml $object }}
{{- if .Values.networkpolicies.defaultDeny }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- toYaml (pick $object.metadata.labels "app") | nindent 4 }}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
{{- end }}
{{- end }}
