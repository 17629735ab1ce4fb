{{/*
Returns the text of a file in objects/ with the namespace and labels of this release: (list $ FILE).
objects/ contains the plain manifests (`make generate` copies them); the templates only apply the values.
The names are markers such as <namespace> until the end, so that no replacement changes a part of a name. A marker that is
a whole value has quotes, since YAML would read `2024` as a number and `on` as a boolean.
*/}}
{{- define "bellwether.text" -}}
{{- $root := index . 0 -}}
{{- $text := required (printf "the chart has no objects/%s" (index . 1)) ($root.Files.Get (printf "objects/%s" (index . 1))) -}}
{{- $name := $root.Values.nameOverride | default "metallb" -}}
{{- if $root.Values.metallbNames -}}
{{- $name = $name | trunc 63 | trimSuffix "-" -}}
{{- $text = include "bellwether.renamed" $text -}}
{{- else -}}
{{- $text = regexReplaceAll "\\bapp: metallb\\b" $text "app: '<name>'" | replace "app=metallb," "app=<name>," -}}
{{- end -}}
{{- $text = regexReplaceAll "(?m)(: |\\[)metallb-system($|[ ,\\]])" $text "${1}'<namespace>'${2}" | replace "metallb-system" "<namespace>" -}}
{{- $text | replace "<namespace>" $root.Release.Namespace | replace "<release>" $root.Release.Name | replace "<name>" $name | replace "<fullname>" (include "bellwether.fullname" $root) -}}
{{- end }}

{{/*
Returns a text with the names, labels and selectors of MetalLB's chart, as markers. Depends on the formatting of
the manifests: labels in braces, names indented by two spaces. Tested by test/cluster/contract/metallb-chart.test.ts.
*/}}
{{- define "bellwether.renamed" -}}
{{- $text := . -}}
{{- $labels := list "app.kubernetes.io/name: '<name>'" "app.kubernetes.io/instance: '<release>'" -}}
{{- $text = regexReplaceAll "\\bapp=metallb,component=" $text "app.kubernetes.io/name=<name>,app.kubernetes.io/component=" -}}
{{- $text = regexReplaceAll "(?m)^( +)app: metallb$" $text (printf "${1}%s" (join "\n${1}" $labels)) -}}
{{- $text = regexReplaceAll "\\bapp: metallb\\b" $text (join ", " $labels) -}}
{{- $text = regexReplaceAll "\\bcomponent: (controller|speaker)\\b" $text "app.kubernetes.io/component: ${1}" -}}
{{- $text = regexReplaceAll "(?m)^(  name: )((?:controller|speaker)(?:-monitor|-dashboard|-openelb)?|pod-lister|bgp-passwords|prometheus-k8s)$" $text "${1}<fullname>-${2}" -}}
{{- $text = regexReplaceAll "\\bname: ((?:controller|speaker)-monitor-service)\\b" $text "name: <fullname>-${1}" -}}
{{- $text = regexReplaceAll "(kind: Role, name: )" $text "${1}<fullname>-" -}}
{{- $text = regexReplaceAll "(METALLB_DEPLOYMENT, value: |resourceNames: \\[)controller\\b" $text "${1}<fullname>-controller" -}}
{{- $text | replace "metallb-system:" "<fullname>:" -}}
{{- end }}

{{/*
Sets values without content to their defaults. Helm removes a key whose children are all commented out; the templates
expect every key.
*/}}
{{- define "bellwether.defaults" -}}
{{- with .Values.configInline -}}
{{- fail "configInline: this configuration of MetalLB before 0.13 has no effect; convert it with kubectl bellwether convert metallb" -}}
{{- end -}}
{{- range $key, $_ := omit .Values "metallbNames" -}}
{{- if regexMatch "(?i)^metal.*name" $key -}}
{{- fail (printf "%s: expected metallbNames, without which an upgrade of MetalLB's release deletes all speakers at once" $key) -}}
{{- end -}}
{{- end -}}
{{- include "bellwether.fill" (list .Values (fromYaml (.Files.Get "objects/defaults.yaml"))) -}}
{{- end }}

{{/* Adds the missing values of a map in place: (list VALUES DEFAULTS). */}}
{{- define "bellwether.fill" -}}
{{- $values := index . 0 -}}
{{- range $key, $default := index . 1 -}}
{{- $value := index $values $key -}}
{{- if kindIs "invalid" $value -}}{{- $_ := set $values $key $default -}}
{{- else if and (kindIs "map" $value) (kindIs "map" $default) -}}{{- include "bellwether.fill" (list $value $default) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
Returns a line for each value that the chart does not have: (list VALUES DEFAULTS PREFIX). An empty map in the defaults
can have any keys.
*/}}
{{- define "bellwether.unknown" -}}
{{- $defaults := index . 1 -}}
{{- $prefix := index . 2 -}}
{{- range $key, $value := index . 0 -}}
{{- $default := get $defaults $key -}}
{{- if not (hasKey $defaults $key) }}
  - {{ $prefix }}{{ $key }}: unknown{{ with include "bellwether.closest" (list $key (keys $defaults | sortAlpha)) }}, did you mean {{ $prefix }}{{ . }}?{{ end }}
{{- else if and $default (kindIs "map" $default) (kindIs "map" $value) -}}
{{- include "bellwether.unknown" (list $value $default (printf "%s%s." $prefix $key)) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Returns the candidate that has most pairs of letters in common with a word, if it has half of them: (list WORD CANDIDATES). */}}
{{- define "bellwether.closest" -}}
{{- $word := lower (index . 0) -}}
{{- $closest := "" -}}
{{- $most := 49 -}}
{{- range $candidate := index . 1 -}}
{{- $common := 0 -}}
{{- range $start := until (max 0 (sub (len $word) 1) | int) -}}
{{- if contains (substr $start (int (add $start 2)) $word) (lower $candidate) -}}{{- $common = add $common 100 -}}{{- end -}}
{{- end -}}
{{- $share := div $common (max 1 (sub (len $word) 1) (sub (len $candidate) 1)) -}}
{{- if gt (int $share) (int $most) -}}{{- $most = $share -}}{{- $closest = $candidate -}}{{- end -}}
{{- end -}}
{{- $closest -}}
{{- end }}

{{/* Returns the prefix of the object names in MetalLB's chart. */}}
{{- define "bellwether.fullname" -}}
{{- $name := .Values.nameOverride | default "metallb" -}}
{{- $full := ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) -}}
{{- .Values.fullnameOverride | default $full | trunc 63 | trimSuffix "-" -}}
{{- end }}

{{/* Returns the name of an object in this release: (list $ NAME). */}}
{{- define "bellwether.name" -}}
{{- $root := index . 0 -}}
{{- if $root.Values.metallbNames -}}{{- include "bellwether.fullname" $root }}-{{ end -}}
{{- index . 1 -}}
{{- end }}

{{/* Returns `controller` or `speaker` from the labels of an object. */}}
{{- define "bellwether.component" -}}
{{- get . "component" | default (get . "app.kubernetes.io/component") -}}
{{- end }}

{{/* Returns the name of the service account of `controller` or `speaker`: (list $ NAME). */}}
{{- define "bellwether.serviceAccount" -}}
{{- $account := (get (index . 0).Values (index . 1)).serviceAccount -}}
{{- $account.name | default (ternary (include "bellwether.name" .) "default" $account.create) -}}
{{- end }}

{{/* Returns the image of `controller` or `speaker`: (list $ NAME IMAGE), with the image in the manifests. */}}
{{- define "bellwether.image" -}}
{{- $root := index . 0 -}}
{{- $name := index . 1 -}}
{{- /* Without the tag and, in a published chart, the digest. */ -}}
{{- $plain := regexReplaceAll "[:@][^/]*$" (index . 2) "" -}}
{{- $shared := $root.Values.image | default dict -}}
{{- $values := (get $root.Values $name).image -}}
{{- $repository := $values.repository | default $shared.repository -}}
{{- /* A published chart knows its image. A release of an earlier chart without this value goes on. */ -}}
{{- $ofMetallb := include "bellwether.metallbImages" $root -}}
{{- if and (not $repository) (or (and $root.Release.IsUpgrade (not $ofMetallb)) (not (hasPrefix "localhost/" $plain))) }}{{ $repository = $plain }}{{ end -}}
{{- if not $repository -}}
{{- fail (printf "the %s has no image: set image.repository to the one that you built, such as registry.example.com/bellwether, or to %s if you copied it to each node" $name $plain) -}}
{{- end -}}
{{- if regexMatch "metallb/(controller|speaker)$" $repository -}}
{{- fail (printf "image.repository: expected an image of Bellwether, got MetalLB's %s" $repository) -}}
{{- end -}}
{{- if and $values.tag (not $values.repository) (contains (printf ":%v " $values.tag) $ofMetallb) -}}
{{- fail (printf "%s.image.tag: expected a tag of Bellwether, got MetalLB's %v: remove this value, and set image.tag" $name $values.tag) -}}
{{- end -}}
{{- $tag := trimPrefix (printf "%s:" $plain) (index . 2) -}}
{{- /* Another repository has another digest. Without image.repository, earlier charts used the tag of the manifests. */ -}}
{{- if ne $repository $plain -}}
{{- $tag = ternary $root.Chart.AppVersion (regexReplaceAll "@.*$" $tag "") (not (empty $shared.repository)) -}}
{{- end -}}
{{- $repository }}:{{ $values.tag | default $shared.tag | default $tag -}}
{{- end }}

{{/* Applies the values to a Deployment or DaemonSet in place: dict root, object, name (key in the values). */}}
{{- define "bellwether.workload" -}}
{{- $root := .root -}}
{{- $all := $root.Values -}}
{{- $values := get $all .name -}}
{{- $object := .object -}}
{{- $template := $object.spec.template -}}
{{- $pod := $template.spec -}}
{{- $container := first $pod.containers -}}
{{- $tls := $all.tls -}}
{{- $_ := mergeOverwrite $object.metadata.labels $values.labels -}}
{{- $_ := mergeOverwrite $template.metadata.labels $values.labels -}}
{{- with $values.deploymentAnnotations -}}{{- $_ := set $object.metadata "annotations" . -}}{{- end -}}
{{- if not (kindIs "invalid" $values.revisionHistoryLimit) -}}
{{- $_ := set $object.spec "revisionHistoryLimit" $values.revisionHistoryLimit -}}
{{- end -}}
{{- $annotations := dict -}}
{{- if $all.prometheus.scrapeAnnotations -}}
{{- $_ := set $annotations "prometheus.io/scrape" "true" -}}
{{- $_ := set $annotations "prometheus.io/port" (printf "%v" $all.prometheus.metricsPort) -}}
{{- $_ := set $annotations "prometheus.io/scheme" (include "bellwether.metricsScheme" $values) -}}
{{- end -}}
{{- with mergeOverwrite $annotations $values.podAnnotations -}}
{{- $_ := set $template.metadata "annotations" . -}}
{{- end -}}

{{- with $all.imagePullSecrets -}}{{- $_ := set $pod "imagePullSecrets" . -}}{{- end -}}
{{- range $field := list "priorityClassName" "runtimeClassName" "affinity" -}}
{{- with get $values $field -}}{{- $_ := set $pod $field . -}}{{- end -}}
{{- end -}}
{{- $_ := mergeOverwrite $pod.nodeSelector $values.nodeSelector -}}
{{- $_ := mergeOverwrite $pod.securityContext $values.securityContext -}}
{{- with $values.tolerations -}}
{{- $_ := set $pod "tolerations" (concat ($pod.tolerations | default list) .) -}}
{{- end -}}
{{- $_ := set $pod "serviceAccountName" (include "bellwether.serviceAccount" (list $root .name)) -}}
{{- with $values.extraContainers -}}
{{- $_ := set $pod "containers" (concat $pod.containers .) -}}
{{- end -}}

{{- $_ := set $container "image" (include "bellwether.image" (list $root .name $container.image)) -}}
{{- with $values.image.pullPolicy -}}{{- $_ := set $container "imagePullPolicy" . -}}{{- end -}}
{{- /* `limits: null` alone, as the switch from MetalLB sets it, keeps the requests of the manifests. */ -}}
{{- if or $values.resources.limits (omit $values.resources "limits") -}}{{- $_ := set $container "resources" $values.resources -}}{{- end -}}
{{- range $port := $container.ports -}}
{{- if eq $port.name "metricshttps" -}}{{- $_ := set $port "containerPort" $all.prometheus.metricsPort -}}{{- end -}}
{{- end -}}
{{- if and $values.startupProbe $values.startupProbe.enabled -}}
{{- $_ := set $container "startupProbe" (mergeOverwrite (dict "httpGet" $container.livenessProbe.httpGet) (omit $values.startupProbe "enabled")) -}}
{{- end -}}
{{- range $probe := list "livenessProbe" "readinessProbe" -}}
{{- $wanted := get $values $probe -}}
{{- if not $wanted.enabled -}}{{- $_ := unset $container $probe -}}
{{- else if not (include "bellwether.isMetallbProbe" (list $root $wanted)) -}}
{{- range $key, $value := omit $wanted "enabled" "port" -}}
{{- if not (kindIs "invalid" $value) -}}{{- $_ := set (get $container $probe) $key $value -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- $args := list -}}
{{- range $container.args -}}{{- if not (hasPrefix "--log-level=" .) -}}{{- $args = append $args . -}}{{- end -}}{{- end -}}
{{- $args = append $args (printf "--log-level=%s" $values.logLevel) -}}
{{- if ne (int $all.prometheus.metricsPort) 9120 -}}{{- $args = append $args (printf "--port=%v" $all.prometheus.metricsPort) -}}{{- end -}}
{{- with $all.loadBalancerClass -}}{{- $args = append $args (printf "--lb-class=%s" .) -}}{{- end -}}
{{- with $all.deadNodes -}}{{- $args = append $args (printf "--dead-nodes=%s" .) -}}{{- end -}}
{{- with $values.tlsMinVersion | default $tls.minVersion -}}{{- $args = append $args (printf "--tls-min-version=%s" .) -}}{{- end -}}
{{- with $values.tlsCipherSuites | default $tls.cipherSuites -}}{{- $args = append $args (printf "--tls-cipher-suites=%s" .) -}}{{- end -}}
{{- with $tls.curvePreferences -}}{{- $args = append $args (printf "--tls-curve-preferences=%s" .) -}}{{- end -}}
{{- with get $tls (printf "%sMetricsTLSSecret" .name) -}}
{{- $args = append $args "--metrics-cert-dir=/etc/metrics" -}}
{{- $volume := dict "name" "metrics-certs" "secret" (dict "secretName" . "defaultMode" 0440) -}}
{{- $_ := set $pod "volumes" (append ($pod.volumes | default list) $volume) -}}
{{- $mount := dict "name" "metrics-certs" "mountPath" "/etc/metrics" "readOnly" true -}}
{{- $_ := set $container "volumeMounts" (append ($container.volumeMounts | default list) $mount) -}}
{{- end -}}
{{- $_ := set $container "args" (concat $args .flags $values.extraArgs) -}}
{{- end }}

{{/* Returns the name of the Secret with the gossip key. */}}
{{- define "bellwether.secretName" -}}
{{- .Values.speaker.secretName | default (include "bellwether.name" (list . "memberlist")) -}}
{{- end }}

{{/* Returns the items of a list whose `name` does not have the prefix, as {items: […]}: (list LIST PREFIX). */}}
{{- define "bellwether.without" -}}
{{- $items := list -}}
{{- $prefix := index . 1 -}}
{{- range index . 0 -}}{{- if not (hasPrefix $prefix .name) -}}{{- $items = append $items . -}}{{- end -}}{{- end -}}
{{- toYaml (dict "items" $items) -}}
{{- end }}
