# For apache/kafka: a dedicated controller and two brokers, which read a mounted file as well as their variables.
x-node: &node
  CLUSTER_ID: Qm9Kc3d4RTJTZ2V3bWZvbA
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller:9093

services:
  controller:
    image: ${IMAGE}
    environment:
      <<: *node
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
    volumes: ['controller:/var/lib/kafka/data']

  kafka:
    image: ${IMAGE}
    ports: ['127.0.0.1:${PORT}:9092']
    environment:
      <<: *node
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:19092,HOST://localhost:${PORT}
    volumes: ['kafka:/var/lib/kafka/data', './apache-broker.properties:/mnt/shared/config/server.properties:ro']
    healthcheck:
      test: /opt/kafka/bin/kafka-metadata-quorum.sh --bootstrap-server localhost:19092 describe --status
      interval: 2s
      retries: 60

  kafka-2:
    image: ${IMAGE}
    ports: ['127.0.0.1:${PORT_2}:9092']
    environment:
      <<: *node
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-2:19092,HOST://localhost:${PORT_2}
    volumes: ['kafka-2:/var/lib/kafka/data', './apache-broker.properties:/mnt/shared/config/server.properties:ro']
    healthcheck:
      test: ['CMD', '/opt/kafka/bin/kafka-cluster.sh', 'cluster-id', '--bootstrap-server', 'localhost:19092']
      interval: 2s
      retries: 60

  init:
    image: ${IMAGE}
    depends_on:
      kafka: { condition: service_healthy }
      kafka-2: { condition: service_healthy }
    command:
      - bash
      - -ec
      - |
        opt/kafka/bin/kafka-topics.sh --bootstrap-server kafka:19092,kafka-2:19092 --create --if-not-exists --topic orders \
          --partitions 3 --replication-factor 2
        opt/kafka/bin/kafka-console-producer.sh --bootstrap-server kafka:19092 --topic orders <<<seed

volumes:
  controller: {}
  kafka: {}
  kafka-2: {}
