# Three Hayward controllers, a backup of their log, and three Kafka brokers, without TLS or logins.
# Load Hayward's image, then: docker compose up
# Clients connect to 127.0.0.1:19092. The first controller's status page is http://127.0.0.1:19404.
name: hayward-example

x-node: &node
  CLUSTER_ID: mBgXk1xQQ0y7bLhVZ3c9Aw  # `hayward random-uuid` makes one for your cluster
  KAFKA_CONTROLLER_QUORUM_VOTERS: 101@controller-1:9093,102@controller-2:9093,103@controller-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2

x-controller-settings: &controller-settings
  <<: *node
  KAFKA_PROCESS_ROLES: controller
  KAFKA_LISTENERS: CONTROLLER://:9093

x-broker-settings: &broker-settings
  <<: *node
  KAFKA_PROCESS_ROLES: broker
  KAFKA_LISTENERS: BROKERS://:9091,CLIENTS://:9092
  KAFKA_INTER_BROKER_LISTENER_NAME: BROKERS
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,BROKERS:PLAINTEXT,CLIENTS:PLAINTEXT

x-controller: &controller
  image: hayward:latest
  pull_policy: never
  read_only: true
  tmpfs: ["/var/tmp:mode=1777"]  # for `hayward explain`, and for Kerberos
  restart: unless-stopped

x-broker: &broker
  image: apache/kafka:4.4.0
  depends_on: [controller-1, controller-2, controller-3]
  restart: unless-stopped

services:
  controller-1:
    <<: *controller
    environment:
      <<: *controller-settings
      KAFKA_NODE_ID: 101
      KAFKA_ADVERTISED_LISTENERS: CONTROLLER://controller-1:9093
    ports: ["127.0.0.1:19404:9404"]
    volumes: ["controller-1:/var/lib/kafka/data"]
  controller-2:
    <<: *controller
    environment:
      <<: *controller-settings
      KAFKA_NODE_ID: 102
      KAFKA_ADVERTISED_LISTENERS: CONTROLLER://controller-2:9093
    ports: ["127.0.0.1:19405:9404"]
    volumes: ["controller-2:/var/lib/kafka/data"]
  controller-3:
    <<: *controller
    environment:
      <<: *controller-settings
      KAFKA_NODE_ID: 103
      KAFKA_ADVERTISED_LISTENERS: CONTROLLER://controller-3:9093
    ports: ["127.0.0.1:19406:9404"]
    volumes: ["controller-3:/var/lib/kafka/data"]
  backup:
    <<: *controller
    command: [hayward, backup, /var/lib/kafka/data/backup, --follow, --http-listener, "0.0.0.0:9404"]
    environment:
      HAYWARD_CONTROLLER: controller-1:9093,controller-2:9093,controller-3:9093
    ports: ["127.0.0.1:19407:9404"]
    volumes: ["backup:/var/lib/kafka/data"]
  broker-1:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: BROKERS://broker-1:9091,CLIENTS://127.0.0.1:19092
    ports: ["127.0.0.1:19092:9092"]
    volumes: ["broker-1:/var/lib/kafka/data"]
  broker-2:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: BROKERS://broker-2:9091,CLIENTS://127.0.0.1:19093
    ports: ["127.0.0.1:19093:9092"]
    volumes: ["broker-2:/var/lib/kafka/data"]
  broker-3:
    <<: *broker
    environment:
      <<: *broker-settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: BROKERS://broker-3:9091,CLIENTS://127.0.0.1:19094
    ports: ["127.0.0.1:19094:9092"]
    volumes: ["broker-3:/var/lib/kafka/data"]

volumes:
  controller-1:
  controller-2:
  controller-3:
  backup:
  broker-1:
  broker-2:
  broker-3:
