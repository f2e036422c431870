# For confluentinc/cp-kafka 7.4 and later: three combined nodes. The init container relies on the tools' own retries.
x-node: &node
  CLUSTER_ID: c2l4dGVlbiBieXRlcyBpZA
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_LISTENERS: INTERNAL://0.0.0.0:29092,CONTROLLER://0.0.0.0:29093,EXTERNAL://0.0.0.0:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093,2@kafka-2:29093,3@kafka-3:29093
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: 3
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
  KAFKA_MIN_INSYNC_REPLICAS: 2

services:
  kafka:
    image: ${IMAGE}
    ports: ['127.0.0.1:${PORT}:9092']
    environment:
      <<: *node
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka:29092,EXTERNAL://localhost:${PORT}
    volumes: ['kafka:/var/lib/kafka/data']
    healthcheck:
      test: ['CMD-SHELL', '</dev/tcp/localhost/29092 && kafka-topics --bootstrap-server localhost:29092 --list']
      interval: 2s
      retries: 60

  kafka-2:
    image: ${IMAGE}
    user: root
    ports: ['127.0.0.1:${PORT_2}:9092']
    environment:
      <<: *node
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka-2:29092,EXTERNAL://localhost:${PORT_2}
    volumes: ['kafka-2:/var/lib/kafka']

  kafka-3:
    image: ${IMAGE}
    user: appuser
    ports: ['127.0.0.1:${PORT_3}:9092']
    environment:
      <<: *node
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka-3:29092,EXTERNAL://localhost:${PORT_3}
    volumes: ['kafka-3:/var/lib/kafka/data']

  init:
    image: ${IMAGE}
    depends_on: [kafka, kafka-2, kafka-3]
    entrypoint: ['/bin/sh', '-ec']
    command:
      - |
        /bin/kafka-topics --bootstrap-server kafka:29092 --list
        cub kafka-ready -b kafka:29092 3 120
        for topic in {orders,payments}; do
          /usr/bin/kafka-topics --bootstrap-server kafka:29092 --create --if-not-exists --topic $$topic --partitions 3 --replication-factor 3
        done
        echo id:seed | kafka-console-producer --bootstrap-server kafka:29092 --topic orders --property parse.key=true --property key.separator=:

volumes:
  kafka: {}
  kafka-2: {}
  kafka-3: {}
