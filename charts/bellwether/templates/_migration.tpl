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

{{/*
Refuses an upgrade that would delete the frr-k8s of MetalLB's chart, while a BGPPeer or an FRRConfiguration of the user needs it. After the
switch, these objects are no longer part of the release.
*/}}
{{- define "bellwether.keepFrrK8s" -}}
{{- $namespace := .Release.Namespace -}}
{{- $name := "" -}}
{{- if and (include "bellwether.metallbImages" .) (.Capabilities.APIVersions.Has "metallb.io/v1beta2/BGPPeer") -}}
{{- range (lookup "apps/v1" "DaemonSet" $namespace "").items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- if and (eq (get $labels "app.kubernetes.io/component") "frr-k8s") (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) -}}
{{- $name = get $labels "app.kubernetes.io/name" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if $name -}}
{{- $users := (lookup "metallb.io/v1beta2" "BGPPeer" $namespace "").items | default list -}}
{{- if .Capabilities.APIVersions.Has "frrk8s.metallb.io/v1beta1/FRRConfiguration" -}}
{{- range (lookup "frrk8s.metallb.io/v1beta1" "FRRConfiguration" "" "").items -}}
{{- if not (hasPrefix "metallb-" .metadata.name) -}}{{- $users = append $users . -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- if $users -}}
{{- $objects := list -}}
{{- range $version, $kinds := dict "apps/v1" "DaemonSet Deployment" "v1" "ConfigMap ServiceAccount" "rbac.authorization.k8s.io/v1" "Role RoleBinding ClusterRole ClusterRoleBinding" -}}
{{- range splitList " " $kinds -}}
{{- range (lookup $version . $namespace "").items -}}
{{- if eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) $name -}}{{- $objects = append $objects . -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- /* Its webhook and its CRDs have no such label. */ -}}
{{- $objects = append $objects (lookup "v1" "Secret" $namespace "frr-k8s-webhook-server-cert") -}}
{{- $objects = append $objects (lookup "v1" "Service" $namespace "frr-k8s-webhook-service") -}}
{{- $objects = append $objects (lookup "admissionregistration.k8s.io/v1" "ValidatingWebhookConfiguration" "" "frr-k8s-validating-webhook-configuration") -}}
{{- range list "bgpsessionstates" "frrconfigurations" "frrk8sconfigurations" "frrnodestates" -}}
{{- $objects = append $objects (lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" (printf "%s.frrk8s.metallb.io" .)) -}}
{{- end -}}
{{- $deleted := list -}}
{{- range $objects -}}
{{- $annotations := dig "metadata" "annotations" dict . -}}
{{- if and (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (ne (get $annotations "helm.sh/resource-policy") "keep") -}}
{{- $deleted = append $deleted (printf "%s/%s" (lower .kind) .metadata.name) -}}
{{- end -}}
{{- end -}}
{{- if $deleted -}}
{{- fail (printf "this upgrade would delete frr-k8s, and with it the BGP sessions of all nodes. It must run until the last speaker is replaced: follow the steps of `kubectl bellwether preflight` (docs/migration.md#metallb-with-frr). To keep it, run: kubectl -n %s annotate --overwrite %s helm.sh/resource-policy=keep" $namespace (join " " $deleted)) -}}
{{- end -}}
{{- end -}}{{- end -}}
{{- end }}

{{/*
Refuses the backend frr-k8s in a cluster without its CRD, where no node would have routes. The lookup finds nothing if Helm only renders,
as for Argo CD. The first installation of a parent chart may bring frr-k8s itself.
*/}}
{{- define "bellwether.requireFrrK8s" -}}
{{- $isUsed := and .Values.speaker.enabled (eq .Values.speaker.bgpBackend "frr-k8s") -}}
{{- $mayFollow := and .Release.IsInstall (contains "/charts/" .Template.BasePath) -}}
{{- if and $isUsed (not $mayFollow) (not (.Capabilities.APIVersions.Has "frrk8s.metallb.io/v1beta1/FRRConfiguration")) -}}
{{- if lookup "v1" "Namespace" "" "kube-system" -}}
{{- fail "speaker.bgpBackend: expected native, since the cluster has no CRD frrconfigurations.frrk8s.metallb.io, and no node would have BGP routes. Set speaker.bgpBackend=native, or install frr-k8s first" -}}
{{- end -}}
{{- end -}}
{{- end }}
