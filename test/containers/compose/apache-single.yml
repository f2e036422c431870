# For apache/kafka: one node, a health check with a relative path, and an init container that waits for it.
services:
  kafka:
    image: ${IMAGE}
    hostname: kafka
    ports: ['127.0.0.1:${PORT}:9092']
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: HOST://0.0.0.0:9092,DOCKER://kafka:19092,CONTROLLER://0.0.0.0:9093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:${PORT},DOCKER://kafka:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,DOCKER:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: DOCKER
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@0.0.0.0:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: 'false'
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_HEAP_OPTS: -Xmx512m
    volumes: ['data:/var/lib/kafka/data']
    healthcheck:
      test: ['CMD-SHELL', './opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server kafka:19092 >/dev/null']
      interval: 2s
      retries: 60

  init:
    image: ${IMAGE}
    depends_on:
      kafka: { condition: service_healthy }
    working_dir: /opt/kafka/bin
    entrypoint: ['/bin/sh', '-ec']
    command:
      - |
        ./kafka-topics.sh --bootstrap-server kafka:19092 --create --if-not-exists --topic orders --partitions 3 --config retention.ms=-1
        ./kafka-configs.sh --bootstrap-server kafka:19092 --alter --topic orders --add-config max.message.bytes=2000000
        echo seed | ./kafka-console-producer.sh --bootstrap-server kafka:19092 --topic orders

volumes:
  data: {}
