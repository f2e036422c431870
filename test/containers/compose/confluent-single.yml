# For confluentinc/cp-kafka 7.3 and older, whose start scripts must be edited for KRaft. The init container waits with cub.
services:
  kafka:
    image: ${IMAGE}
    hostname: kafka
    ports: ['127.0.0.1:${PORT}:9092']
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,OUTSIDE://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,OUTSIDE://localhost:${PORT}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_MAX_REQUEST_SIZE: 50000000
      KAFKA_JMX_PORT: 9101
      KAFKA_JMX_HOSTNAME: localhost
      KAFKA_LOG4J_ROOT_LOGLEVEL: WARN
      KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: 'false'
    volumes: ['data:/var/lib/kafka/data']
    command:
      - bash
      - -ec
      - |
        sed -i /KAFKA_ZOOKEEPER_CONNECT/d /etc/confluent/docker/configure
        sed -i /zk-ready/d /etc/confluent/docker/ensure
        echo "kafka-storage format -g -t $$(kafka-storage random-uuid) -c /etc/kafka/kafka.properties" >>/etc/confluent/docker/ensure
        exec /etc/confluent/docker/run
    healthcheck:
      test: nc -z localhost 9092
      interval: 2s
      retries: 60

  init:
    image: ${IMAGE}
    depends_on: [kafka]
    command: >-
      bash -c 'cub kafka-ready -b kafka:29092 1 120
      && kafka-topics --create --if-not-exists --topic orders --partitions 3 --replication-factor 1 --bootstrap-server kafka:29092
      && echo seed | kafka-console-producer --broker-list kafka:29092 --topic orders'

volumes:
  data: {}
