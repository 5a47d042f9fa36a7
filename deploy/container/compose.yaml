# Three nodes on one machine, for clients on it (localhost:19092, :29092, :39092) and in the same network
# (millrace-1:9092, ...). See docs/operations/container.md. In this folder:
#   docker compose up --detach
# The first run builds the image from the sources, unless MILLRACE_IMAGE names an existing one.
# The ids are examples. For a permanent cluster, generate others with millrace storage random-uuid.
name: millrace

x-settings: &settings
  CLUSTER_ID: 0FgEToZ1RH22FrrVvYSTWA
  STORAGE_FORMAT_ARGS: --initial-controllers 1@millrace-1:9093,2@millrace-2:9093,3@millrace-3:9093
  KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: millrace-1:9093,millrace-2:9093,millrace-3:9093
  KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE: "true"
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT
  MILLRACE_PEER_TLS_CA_FILE: /etc/millrace/tls/ca.crt

x-node: &node
  image: ${MILLRACE_IMAGE:-millrace}
  restart: unless-stopped
  # Time for the node to hand over its leaderships and close its logs.
  stop_grace_period: 1m
  depends_on:
    certificates:
      condition: service_completed_successfully

services:
  # Creates the CA and a certificate for each node, once. The nodes authenticate each other with them.
  certificates:
    image: ${MILLRACE_IMAGE:-millrace}
    # Only one service builds the image that all four use.
    build:
      context: ../..
      dockerfile: deploy/container/Containerfile
    environment: *settings
    volumes: [certificates:/etc/millrace/tls]
    command:
      - bash
      - -euc
      - |
        cd /etc/millrace/tls
        [ -e ca.crt ] || millrace tls init-ca --dir .
        for node in 1 2 3; do
          [ -e node-$$node.crt ] || millrace tls issue --node $$node --cluster-id $$CLUSTER_ID --dir . --host millrace-$$node
        done

  millrace-1:
    <<: *node
    hostname: millrace-1
    ports: ["127.0.0.1:19092:19092"]
    volumes: [data-1:/var/lib/millrace, certificates:/etc/millrace/tls:ro]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_BROKER_RACK: a
      KAFKA_LISTENERS: PLAINTEXT://:9092,HOST://:19092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://millrace-1:9092,HOST://localhost:19092
      MILLRACE_PEER_TLS_CERTIFICATE_FILE: /etc/millrace/tls/node-1.crt
      MILLRACE_PEER_TLS_KEY_FILE: /etc/millrace/tls/node-1.key

  millrace-2:
    <<: *node
    hostname: millrace-2
    ports: ["127.0.0.1:29092:29092"]
    volumes: [data-2:/var/lib/millrace, certificates:/etc/millrace/tls:ro]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_BROKER_RACK: b
      KAFKA_LISTENERS: PLAINTEXT://:9092,HOST://:29092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://millrace-2:9092,HOST://localhost:29092
      MILLRACE_PEER_TLS_CERTIFICATE_FILE: /etc/millrace/tls/node-2.crt
      MILLRACE_PEER_TLS_KEY_FILE: /etc/millrace/tls/node-2.key

  millrace-3:
    <<: *node
    hostname: millrace-3
    ports: ["127.0.0.1:39092:39092"]
    volumes: [data-3:/var/lib/millrace, certificates:/etc/millrace/tls:ro]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_BROKER_RACK: c
      KAFKA_LISTENERS: PLAINTEXT://:9092,HOST://:39092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://millrace-3:9092,HOST://localhost:39092
      MILLRACE_PEER_TLS_CERTIFICATE_FILE: /etc/millrace/tls/node-3.crt
      MILLRACE_PEER_TLS_KEY_FILE: /etc/millrace/tls/node-3.key

volumes:
  certificates:
  data-1:
  data-2:
  data-3:
