apiVersion: v2
name: millrace
description: A Kafka-compatible cluster in three availability zones
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.30.0-0"
