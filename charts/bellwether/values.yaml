# Values of the chart. They have the names of MetalLB's chart, so that its values files work here. An empty value
# keeps the setting of manifests/bellwether.yaml. Other values have no effect: templates/NOTES.txt lists them.
# `make generate` generates values.schema.json and README.md from the comments that start with `--` and `@one of`.

image:
  # -- Image for all pods, without the tag. Empty: the image of the release. Required in the chart of the repository. `localhost/bellwether`: the image was copied to each node (docs/install.md).
  repository: ''
  # -- Tag of the image. Empty: the version of Bellwether in this chart.
  tag: ''
# -- Secrets for pulling the images, as a list of `{name: …}`.
imagePullSecrets: []
# -- Uses the names, labels and selectors of MetalLB's chart, to upgrade a release of that chart to this one (docs/migration.md). Do not change it later.
metallbNames: false
# -- Value of the label `app` that selects the pods, or of `app.kubernetes.io/name` with metallbNames. Empty: `metallb`. Do not change it later.
nameOverride: ''
# -- Prefix of the object names if metallbNames is true. Empty: the name of the release, as in MetalLB's chart.
fullnameOverride: ''
# -- Class of the Services that Bellwether handles (`spec.loadBalancerClass`). Empty: Services without a class.
loadBalancerClass: ''
# -- Removes the endpoints of failed nodes within seconds (docs/node-failure.md). `report`: only writes events about what it would do. Empty: off.
# @one of '' report protect
deadNodes: ''
# -- Keeps open connections when an address moves to another node (docs/open-connections.md). A failover then takes less than a second instead of 5 s.
connectionForwarding: false

# -- No effect: Kubernetes no longer has PodSecurityPolicies.
psp: {}
# -- Rejected: the configuration of MetalLB before 0.13. `kubectl bellwether convert metallb` converts it (docs/plugin.md).
configInline: {}

rbac:
  # -- Creates the roles and their bindings.
  create: true

tls:
  # -- Cipher suites for TLS 1.2, with Go's names, separated by commas.
  cipherSuites: ''
  # -- Numbers of the elliptic curves, as in Go's `tls.CurveID`, separated by commas.
  curvePreferences: ''
  # -- Minimum TLS version of metrics and webhooks. Empty: `VersionTLS13`.
  # @one of '' VersionTLS12 VersionTLS13
  minVersion: ''
  # -- Secret with the TLS certificate for the metrics of the controller. Empty: a self-signed certificate.
  controllerMetricsTLSSecret: ''
  # -- Secret with the TLS certificate for the metrics of the speakers. Empty: a self-signed certificate.
  speakerMetricsTLSSecret: ''

prometheus:
  # -- Adds the annotations `prometheus.io/scrape`, `port` and `scheme` to the pods.
  scrapeAnnotations: false
  # -- HTTPS port of the metrics of controller and speakers.
  metricsPort: 9120
  # -- With serviceMonitor or podMonitor: lets the service account below discover the pods and read their metrics.
  rbacPrometheus: true
  # -- Service account of Prometheus. Required for rbacPrometheus.
  serviceAccount: ''
  # -- Namespace of that service account. Required for rbacPrometheus.
  namespace: ''
  # -- No effect: metricsPort always uses HTTPS.
  secureMetricsPort: null
  # -- No effect: controller and speakers authorize the requests.
  rbacProxy: {}
  # -- No effect: see tls.controllerMetricsTLSSecret.
  controllerMetricsTLSSecret: ''
  # -- No effect: see tls.speakerMetricsTLSSecret.
  speakerMetricsTLSSecret: ''

  podMonitor:
    # -- Creates PodMonitors for the Prometheus operator.
    enabled: false
    # -- Additional labels of both PodMonitors.
    additionalLabels: {}
    # -- Annotations of both PodMonitors.
    annotations: {}
    # -- Label whose value becomes the name of the job.
    jobLabel: app.kubernetes.io/name
    # -- Scrape interval. Empty: 30s.
    interval: ''
    # -- TLS settings of Prometheus. Empty: does not verify the certificate, which is self-signed.
    tlsConfig: {}
    # -- Relabeling of the samples.
    metricRelabelings: []
    # -- Relabeling of the targets.
    relabelings: []

  serviceMonitor:
    # -- Creates ServiceMonitors for the Prometheus operator.
    enabled: false
    speaker:
      # -- Additional labels.
      additionalLabels: {}
      # -- Annotations.
      annotations: {}
      # -- TLS settings of Prometheus. Empty: does not verify the certificate, which is self-signed.
      tlsConfig: {}
    controller:
      # -- Additional labels.
      additionalLabels: {}
      # -- Annotations.
      annotations: {}
      # -- TLS settings of Prometheus. Empty: does not verify the certificate, which is self-signed.
      tlsConfig: {}
    # -- Label whose value becomes the name of the job.
    jobLabel: app.kubernetes.io/name
    # -- Scrape interval. Empty: 30s.
    interval: ''
    # -- Relabeling of the samples.
    metricRelabelings: []
    # -- Relabeling of the targets.
    relabelings: []

  prometheusRule:
    # -- Creates a PrometheusRule with the alerts of docs/alerts.md.
    enabled: false
    # -- Additional labels of the PrometheusRule.
    additionalLabels: {}
    # -- Annotations of the PrometheusRule.
    annotations: {}
    staleConfig:
      # -- Enables the alert MetalLBStaleConfig.
      enabled: true
      # -- Additional labels of the alert.
      labels: {}
    configNotLoaded:
      # -- Enables the alert MetalLBConfigNotLoaded.
      enabled: true
      # -- Additional labels of the alert.
      labels: {}
    addressPoolExhausted:
      # -- Enables the alert MetalLBAddressPoolExhausted.
      enabled: true
      # -- Additional labels of the alert.
      labels: {}
      # -- Regular expression for the names of excluded pools.
      excludePools: ''
    addressPoolUsage:
      # -- Enables the alerts MetalLBAddressPoolUsage…Percent.
      enabled: true
      # -- Thresholds as a list of `{percent, labels}`. Empty: 75 and 85 with severity warning, 95 with severity critical.
      thresholds: []
      # -- Regular expression for the names of excluded pools.
      excludePools: ''
    bgpSessionDown:
      # -- Enables the alert MetalLBBGPSessionDown.
      enabled: true
      # -- Additional labels of the alert.
      labels: {}
    bellwether:
      # -- Enables the alerts `Bellwether…`, which MetalLB does not have.
      enabled: true
    # -- Your own alerts. They get a separate group.
    extraAlerts: []

controller:
  # -- Installs the controller.
  enabled: true
  # -- Minimum level of the log.
  # @one of all debug info warn error none
  logLevel: info
  # -- No effect: the image contains both programs.
  command: ''
  # -- Number of controllers. One of them is the leader, the others are on standby.
  replicas: 2
  # -- Whether the controller serves the webhooks. `onlywebhook`: it assigns no addresses.
  # @one of enabled disabled onlywebhook
  webhookMode: enabled
  dashboard:
    # -- Serves the dashboard to users who may port-forward to the controller (docs/operate.md#dashboard).
    enabled: false
    # -- Port of the dashboard on the pod's loopback interface.
    port: 8080
  # -- Serves the kinds and annotations of OpenELB (docs/openelb.md).
  openelb: false
  # -- Deprecated name of tls.minVersion, for the controller only.
  # @one of '' VersionTLS12 VersionTLS13
  tlsMinVersion: ''
  # -- Deprecated name of tls.cipherSuites, for the controller only.
  tlsCipherSuites: ''
  image:
    # -- Image without the tag. Empty: image.repository.
    repository: ''
    # -- Tag of the image. Empty: image.tag.
    tag: ''
    # -- Pull policy of the image. Empty: IfNotPresent.
    # @one of '' Always IfNotPresent Never
    pullPolicy: ''
  # -- Update strategy of the Deployment. Empty, or only the type `RollingUpdate`: rolling update with `maxSurge` and `maxUnavailable` 1.
  strategy: {}
  # -- Number of old ReplicaSets that are kept.
  revisionHistoryLimit: 3
  serviceAccount:
    # -- Creates the service account.
    create: true
    # -- Name of the service account. Empty: `controller`, or `default` if create is false.
    name: ''
    # -- Annotations of the service account.
    annotations: {}
  # -- Merged into the security context of the pods.
  securityContext: {}
  # -- Requests and limits of the container. Empty: the requests of docs/install.md.
  resources: {}
  # -- Additional node labels, merged into `kubernetes.io/os: linux`.
  nodeSelector: {}
  # -- Tolerations. They replace that of the control plane, which two or more controllers have so that they stay on different nodes.
  tolerations: []
  # -- Priority class. Empty: `system-cluster-critical`.
  priorityClassName: ''
  # -- Runtime class.
  runtimeClassName: ''
  # -- Affinity. Empty: prefers different nodes.
  affinity: {}
  # -- Annotations of the pods.
  podAnnotations: {}
  # -- Annotations of the Deployment.
  deploymentAnnotations: {}
  # -- Additional labels of Deployment and pods.
  labels: {}
  livenessProbe:
    # -- Enables the probe.
    enabled: true
    # -- No effect: the probe uses the port of the manifests.
    port: null
    # -- Number of failures before the probe counts as failed. Empty: 5.
    failureThreshold: null
    # -- Seconds before the first probe. Empty: 0.
    initialDelaySeconds: null
    # -- Interval in seconds. Empty: 30.
    periodSeconds: null
    # -- Number of successes before the probe counts as successful. Empty: 1.
    successThreshold: null
    # -- Timeout in seconds. Empty: 30.
    timeoutSeconds: null
  readinessProbe:
    # -- Enables the probe.
    enabled: true
    # -- No effect: the probe uses the port of the manifests.
    port: null
    # -- Number of failures before the probe counts as failed. Empty: 3.
    failureThreshold: null
    # -- Seconds before the first probe. Empty: 0.
    initialDelaySeconds: null
    # -- Interval in seconds. Empty: 5.
    periodSeconds: null
    # -- Number of successes before the probe counts as successful. Empty: 1.
    successThreshold: null
    # -- Timeout in seconds. Empty: 10.
    timeoutSeconds: null
  # -- Additional containers of the pods.
  extraContainers: []
  # -- Additional flags, for example `--leader-elect=false`.
  extraArgs: []

speaker:
  # -- Installs the speakers.
  enabled: true
  # -- Minimum level of the log.
  # @one of all debug info warn error none
  logLevel: info
  # -- No effect: the image contains both programs.
  command: ''
  # -- Runs speakers on control plane nodes, too. `false` also keeps the controllers off these nodes.
  tolerateMaster: true
  # -- No effect: the speakers always use the network of the node.
  hostNetwork: true
  memberlist:
    # -- Detects failed nodes by gossip between the speakers. If disabled, a speaker must run on each node.
    enabled: true
    # -- TCP and UDP port for gossip.
    mlBindPort: 7946
    # -- Listen address for gossip. Empty: the IP address of the pod.
    mlBindAddrOverride: ''
    # -- Mount path of the Secret with the gossip key.
    mlSecretKeyPath: /etc/ml_secret_key
  excludeInterfaces:
    # -- Excludes common virtual interfaces from announcements (ConfigMap metallb-excludel2).
    enabled: true
  # -- Announces also from nodes with the label `node.kubernetes.io/exclude-from-external-load-balancers`.
  ignoreExcludeLB: false
  # -- A cordoned node hands its layer 2 addresses over at once.
  releaseCordoned: false
  # -- After a failover or a drain, an address stays on its new node, also with connectionForwarding.
  disableFailback: false
  # -- connectionForwarding applies only to layer 2, and not to BGP.
  disableBgpForwarding: false
  # -- Program that has the BGP sessions: the speaker itself, or an existing installation of frr-k8s (docs/bgp.md).
  # @one of native frr-k8s
  bgpBackend: native
  # -- No effect: changes are announced at once.
  bgpDebounceTimeout: null
  # -- Seconds until an address is announced again, at least 5. Empty or 0: 150.
  gratuitousARPInterval: null
  image:
    # -- Image without the tag. Empty: image.repository.
    repository: ''
    # -- Tag of the image. Empty: image.tag.
    tag: ''
    # -- Pull policy of the image. Empty: IfNotPresent.
    # @one of '' Always IfNotPresent Never
    pullPolicy: ''
  # -- Update strategy of the DaemonSet. Empty: rolling update, one node at a time.
  updateStrategy: {}
  # -- Number of old revisions of the DaemonSet that are kept. Empty: 10.
  revisionHistoryLimit: null
  serviceAccount:
    # -- Creates the service account.
    create: true
    # -- Name of the service account. Empty: `speaker`, or `default` if create is false.
    name: ''
    # -- Annotations of the service account.
    annotations: {}
  # -- Merged into the security context of the pods.
  securityContext: {}
  # -- Secret with the gossip key, which the controller creates. Empty: `memberlist`.
  secretName: ''
  # -- Requests and limits of the container. Empty: the requests of docs/install.md.
  resources: {}
  # -- Additional node labels, merged into `kubernetes.io/os: linux`.
  nodeSelector: {}
  # -- Additional tolerations.
  tolerations: []
  # -- Priority class. Empty: `system-node-critical`.
  priorityClassName: ''
  # -- Runtime class.
  runtimeClassName: ''
  # -- Affinity.
  affinity: {}
  # -- Annotations of the pods.
  podAnnotations: {}
  # -- Annotations of the DaemonSet.
  deploymentAnnotations: {}
  # -- Additional labels of DaemonSet and pods.
  labels: {}
  livenessProbe:
    # -- Enables the probe.
    enabled: true
    # -- No effect: the probe uses the port of the manifests.
    port: null
    # -- Number of failures before the probe counts as failed. Empty: 5.
    failureThreshold: null
    # -- Seconds before the first probe. Empty: 0.
    initialDelaySeconds: null
    # -- Interval in seconds. Empty: 30.
    periodSeconds: null
    # -- Number of successes before the probe counts as successful. Empty: 1.
    successThreshold: null
    # -- Timeout in seconds. Empty: 30.
    timeoutSeconds: null
  readinessProbe:
    # -- Enables the probe.
    enabled: true
    # -- No effect: the probe uses the port of the manifests.
    port: null
    # -- Number of failures before the probe counts as failed. Empty: 3.
    failureThreshold: null
    # -- Seconds before the first probe. Empty: 0.
    initialDelaySeconds: null
    # -- Interval in seconds. Empty: 2.
    periodSeconds: null
    # -- Number of successes before the probe counts as successful. Empty: 1.
    successThreshold: null
    # -- Timeout in seconds. Empty: 10.
    timeoutSeconds: null
  startupProbe:
    # -- Enables the probe, with the endpoint of the liveness probe.
    enabled: false
    # -- Number of failures before the container restarts.
    failureThreshold: 30
    # -- Interval in seconds.
    periodSeconds: 5
  # -- No effect: Bellwether does not use FRR.
  frr: {}
  # -- No effect: Bellwether does not use FRR.
  reloader: {}
  # -- No effect: Bellwether does not use FRR.
  frrMetrics: {}
  # -- No effect: Bellwether does not use FRR.
  initContainers: {}
  # -- Additional containers of the pods.
  extraContainers: []
  # -- Additional flags, for example `--failure-detection=fast`.
  extraArgs: []
  # -- Additional variables of the speaker's container, as a list of `{name, value}` or `{name, valueFrom}`. They replace those of the same name. `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT` name a local API server, whose certificate must have that host.
  extraEnv: []

crds:
  # -- Installs and upgrades the CustomResourceDefinitions.
  enabled: true
  # -- Whether the API server rejects configuration objects (Fail) or accepts them without validation (Ignore) while no controller responds (docs/addresses.md).
  # @one of Fail Ignore
  validationFailurePolicy: Ignore

# -- Only `namespace` has an effect: that of an existing frr-k8s. Empty: the namespace of the release.
frrk8s: {}
# -- No effect: the chart does not install frr-k8s.
frr-k8s: {}

networkpolicies:
  # -- Creates a NetworkPolicy for the controller. None applies to the speakers, which use the network of the node.
  enabled: false
  # -- Creates another NetworkPolicy that denies all other traffic in the namespace.
  defaultDeny: false
  # -- Port of the endpoints of the API server.
  apiPort: 6443
