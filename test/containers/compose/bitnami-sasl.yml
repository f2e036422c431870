# For bitnami/kafka: SASL on every listener, with the users in that image's variables.
services:
  kafka:
    image: ${IMAGE}
    ports: ['127.0.0.1:${PORT}:9094']
    environment:
      KAFKA_KRAFT_CLUSTER_ID: YSBjbHVzdGVyIG9mIG9uZQ
      KAFKA_CFG_NODE_ID: 0
      KAFKA_CFG_PROCESS_ROLES: controller,broker
      KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@kafka:9093
      KAFKA_CFG_LISTENERS: INTERNAL://:9092,CONTROLLER://:9093,CLIENT://:9094
      KAFKA_CFG_ADVERTISED_LISTENERS: INTERNAL://kafka:9092,CLIENT://localhost:${PORT}
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT
      KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CFG_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
      KAFKA_CFG_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_CLIENT_LISTENER_NAME: CLIENT
      KAFKA_CLIENT_USERS: admin,billing
      KAFKA_CLIENT_PASSWORDS: admin-secret,billing"secret
      KAFKA_INTER_BROKER_USER: broker
      KAFKA_INTER_BROKER_PASSWORD: broker-secret
      KAFKA_CONTROLLER_USER: controller
      KAFKA_CONTROLLER_PASSWORD: controller-secret
    volumes: ['data:/bitnami/kafka']
    healthcheck:
      test: ['CMD', 'bash', '-c', 'echo >/dev/tcp/localhost/9092']
      interval: 2s
      retries: 60

  init:
    image: ${IMAGE}
    depends_on:
      kafka: { condition: service_healthy }
    command:
      - /bin/bash
      - -ec
      - |
        cat >/tmp/admin.properties <<END
        security.protocol=SASL_PLAINTEXT
        sasl.mechanism=PLAIN
        sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="admin-secret";
        END
        kafka-topics.sh --bootstrap-server kafka:9092 --command-config /tmp/admin.properties --create --if-not-exists --topic orders --partitions 3
        echo seed | kafka-console-producer.sh --bootstrap-server kafka:9092 --producer.config /tmp/admin.properties --topic orders

volumes:
  data: {}
