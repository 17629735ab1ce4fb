{{- include "bellwether.defaults" . }}
{{- if .Values.speaker.enabled }}
{{- $values := .Values.speaker }}
{{- if and (not $values.memberlist.enabled) $values.nodeSelector }}
{{- fail "speaker.nodeSelector: expected none while speaker.memberlist.enabled is false, since every node is then taken for one with a speaker" }}
{{- end }}
{{- range $text := regexSplit "(?m)^---\n" (include "bellwether.text" (list $ "30-speaker.yaml")) -1 }}
{{- $object := fromYaml $text }}
{{- if eq $object.kind "DaemonSet" }}
{{- include "bellwether.keepSpeakers" (list $ $object) }}
{{- $flags := ternary (list "--ignore-exclude-lb") list $values.ignoreExcludeLB }}
{{- if $values.releaseCordoned }}{{- $flags = append $flags "--release-cordoned" }}{{- end }}
{{- if $values.disableFailback }}{{- $flags = append $flags "--disable-failback" }}{{- end }}
{{- if $values.disableBgpForwarding }}{{- $flags = append $flags "--disable-bgp-forwarding" }}{{- end }}
{{- with $values.gratuitousARPInterval }}{{- $flags = append $flags (printf "--gratuitous-arp-interval=%d" (int .)) }}{{- end }}
{{- if $.Values.connectionForwarding }}{{- $flags = append $flags "--connection-forwarding" }}{{- end }}
{{- if ne $values.bgpBackend "native" }}{{- $flags = append $flags (printf "--bgp-backend=%s" $values.bgpBackend) }}{{- end }}
{{- with $.Values.frrk8s.namespace }}{{- $flags = append $flags (printf "--frrk8s-namespace=%s" .) }}{{- end }}
{{- $pod := $object.spec.template.spec }}
{{- $container := first $pod.containers }}
{{- if not $values.tolerateMaster }}{{- $_ := unset $pod "tolerations" }}{{- end }}
{{- include "bellwether.workload" (dict "root" $ "object" $object "name" "speaker" "flags" $flags) }}
{{- with $values.updateStrategy }}{{- $_ := set $object.spec "updateStrategy" . }}{{- end }}
{{- if or $.Values.connectionForwarding (eq ($.Values.deadNodes | default "") "protect") }}
{{- $added := (fromYaml (include "bellwether.text" (list $ "connection-filter.yaml"))).spec.template.spec }}
{{- range $added.containers }}
{{- if eq .name "speaker" }}
{{- $_ := set $container "env" (concat $container.env .env) }}
{{- $_ := set $container "volumeMounts" (concat $container.volumeMounts .volumeMounts) }}
{{- else }}
{{- $_ := mergeOverwrite . (pick $container "image" "imagePullPolicy") }}
{{- $_ := set $pod "containers" (append $pod.containers .) }}
{{- end }}
{{- end }}
{{- $_ := set $pod "volumes" (concat $pod.volumes $added.volumes) }}
{{- end }}
{{- range $volume := $pod.volumes }}
{{- if eq $volume.name "memberlist" }}{{- $_ := set $volume.secret "secretName" (include "bellwether.secretName" $) }}{{- end }}
{{- if and (eq $volume.name "config") (not $values.excludeInterfaces.enabled) }}
{{- $_ := set $volume.projected "sources" (rest $volume.projected.sources) }}
{{- end }}
{{- end }}
{{- if $values.memberlist.enabled }}
{{- if ne (int $values.memberlist.mlBindPort) 7946 }}
{{- $_ := set $container "env" (append $container.env (dict "name" "METALLB_ML_BIND_PORT" "value" (printf "%v" $values.memberlist.mlBindPort))) }}
{{- end }}
{{- range $env := $container.env }}
{{- if eq $env.name "METALLB_ML_SECRET_KEY_PATH" }}{{- $_ := set $env "value" $values.memberlist.mlSecretKeyPath }}{{- end }}
{{- if and (eq $env.name "METALLB_ML_BIND_ADDR") $values.memberlist.mlBindAddrOverride }}
{{- $_ := unset $env "valueFrom" }}
{{- $_ := set $env "value" $values.memberlist.mlBindAddrOverride }}
{{- end }}
{{- end }}
{{- range $container.volumeMounts }}
{{- if eq .name "memberlist" }}{{- $_ := set . "mountPath" $values.memberlist.mlSecretKeyPath }}{{- end }}
{{- end }}
{{- range $container.ports }}
{{- if hasPrefix "memberlist" .name }}{{- $_ := set . "containerPort" $values.memberlist.mlBindPort }}{{- end }}
{{- end }}
{{- else }}
{{- $_ := set $container "env" (fromYaml (include "bellwether.without" (list $container.env "METALLB_ML_"))).items }}
{{- range $field := list "ports" "volumeMounts" }}
{{- $_ := set $container $field (fromYaml (include "bellwether.without" (list (get $container $field) "memberlist"))).items }}
{{- end }}
{{- $_ := set $pod "volumes" (fromYaml (include "bellwether.without" (list $pod.volumes "memberlist"))).items }}
{{- end }}
{{- /* Server-side apply refuses two variables of one name. */}}
{{- range $extra := $values.extraEnv }}
{{- range $container.env }}
{{- if eq .name $extra.name }}{{- $_ := set $container "env" (without $container.env .) }}{{- end }}
{{- end }}
{{- $_ := set $container "env" (append $container.env $extra) }}
{{- end }}
{{- end }}
{{- if or (ne $object.kind "ConfigMap") $values.excludeInterfaces.enabled }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
{{- end }}
