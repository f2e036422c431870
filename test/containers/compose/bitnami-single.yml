# For bitnami/kafka: node id 0, that image's user, and a script that creates the topic in the background of the first start.
services:
  kafka:
    image: ${IMAGE}
    user: '1001'
    ports: ['127.0.0.1:${PORT}:9094']
    environment:
      - ALLOW_PLAINTEXT_LISTENER=yes
      - KAFKA_ENABLE_KRAFT=yes
      - KAFKA_CFG_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@:9093
      - KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094
      - KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092,EXTERNAL://localhost:${PORT}
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,EXTERNAL:PLAINTEXT
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CFG_GROUP_INITIAL_REBALANCE_DELAY_MS=0
    volumes: ['data:/bitnami', './bitnami-topics.sh:/docker-entrypoint-initdb.d/topics.sh:ro']
    healthcheck:
      test: ['CMD', 'kafka-topics.sh', '--list', '--bootstrap-server', 'localhost:9092']
      interval: 2s
      retries: 60

volumes:
  data: {}
