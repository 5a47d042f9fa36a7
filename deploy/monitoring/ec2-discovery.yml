# What millrace metrics scrape-config --aws puts in the place of the static targets of prometheus.yml.
    ec2_sd_configs: &millrace_nodes
      - port: 9644
        region: @REGION@
        filters:
          - {name: "tag:millrace:cluster", values: ["@STACK@"]}
          - {name: instance-state-name, values: [running]}
    relabel_configs: &millrace_pod_name
      # A node keeps its name when its instance is replaced.
      - {source_labels: [__meta_ec2_tag_millrace_node], target_label: instance, replacement: "main-$1"}
      - {source_labels: [instance], target_label: kubernetes_pod_name}
      - {target_label: cluster, replacement: "main"}
      # For the dashboards of Grafana's Kafka mixin:
      - {target_label: kafka_cluster, replacement: "main"}
      # For those of Strimzi:
      - {target_label: namespace, replacement: millrace}
      - {target_label: container, replacement: kafka}
      - {target_label: strimzi_io_cluster, replacement: "main"}
      - {target_label: strimzi_io_name, replacement: "main-kafka"}
