# Scrape configuration for a Prometheus in the cluster without the operator. Add it to the configuration, with
# rules.yaml in the same folder. The service account needs the permissions of rbac.yaml. The job names are those that
# the operator generates from service-monitors.yaml. Each job accepts the labels of the manifests, and those of a
# Helm release with metallbNames.
rule_files: [rules.yaml]
scrape_configs:
  - job_name: controller-monitor-service
    scheme: https
    scrape_interval: 30s
    honor_labels: true
    authorization: { credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token }
    # The certificate is self-signed, unless --metrics-cert-dir is set.
    tls_config: { insecure_skip_verify: true }
    kubernetes_sd_configs: [{ role: pod, namespaces: { names: [metallb-system] } }]
    relabel_configs:
      - source_labels:
          - __meta_kubernetes_pod_label_app
          - __meta_kubernetes_pod_label_component
          - __meta_kubernetes_pod_label_app_kubernetes_io_name
          - __meta_kubernetes_pod_label_app_kubernetes_io_component
          - __meta_kubernetes_pod_container_port_name
        regex: (metallb;controller;.*|.*;metallb;controller);metricshttps
        action: keep
      - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
      - { source_labels: [__meta_kubernetes_pod_container_name], target_label: container }
      - { source_labels: [__meta_kubernetes_pod_node_name], target_label: node }
  - job_name: speaker-monitor-service
    scheme: https
    scrape_interval: 30s
    honor_labels: true
    authorization: { credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token }
    tls_config: { insecure_skip_verify: true }
    kubernetes_sd_configs: [{ role: pod, namespaces: { names: [metallb-system] } }]
    relabel_configs:
      - source_labels:
          - __meta_kubernetes_pod_label_app
          - __meta_kubernetes_pod_label_component
          - __meta_kubernetes_pod_label_app_kubernetes_io_name
          - __meta_kubernetes_pod_label_app_kubernetes_io_component
          - __meta_kubernetes_pod_container_port_name
        regex: (metallb;speaker;.*|.*;metallb;speaker);metricshttps
        action: keep
      - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
      - { source_labels: [__meta_kubernetes_pod_container_name], target_label: container }
      - { source_labels: [__meta_kubernetes_pod_node_name], target_label: node }
