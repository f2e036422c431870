# Three brokers that also form the controller quorum. From the host: localhost:9092, localhost:9093, localhost:9094.
# From containers of this project: broker-1:29092, broker-2:29092, broker-3:29092.
# `docker-compose up -d broker-4` adds a fourth one (docs/operate/scaling.md).
# Clients connect to the advertised address, so each EXTERNAL port is the same inside and outside its container.
# The brokers have no authentication, so their ports are published on loopback only. To open the Kafka ports to a trusted network:
#   JACKDAW_BIND_ADDRESS=0.0.0.0 JACKDAW_ADVERTISED_HOST=<name of this machine> docker-compose up -d
# Works with Compose 1.29 and 2. There is no restart policy, so a killed broker stays down until `docker-compose up -d`.

x-broker: &broker
  image: jackdaw:local
  # A broker writes only to its volume.
  read_only: true
  stop_grace_period: 30s

x-environment: &environment
  CLUSTER_ID: jackdaw-compose-cluster
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  # The schema registry and HTTP gateway. From containers: http://broker-1:8081. From the host: localhost:8081 to 8084.
  JACKDAW_SCHEMA_REGISTRY_PORT: 8081
  # The admin ports are published on loopback only, so the console can safely allow changes.
  JACKDAW_CONSOLE: 'on'
  # Internal addresses for `docker-compose exec broker-1 jackdaw …`.
  JACKDAW_BOOTSTRAP_SERVER: broker-1:29092,broker-2:29092,broker-3:29092

# The initial brokers. Additional brokers bootstrap from their addresses.
x-first-environment: &first-environment
  <<: *environment
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker-1:29093,2@broker-2:29093,3@broker-3:29093

services:
  broker-1:
    <<: *broker
    # This service builds the image that all brokers use.
    build:
      context: .
      dockerfile: deploy/Dockerfile
    hostname: broker-1
    environment:
      <<: *first-environment
      KAFKA_NODE_ID: 1
      KAFKA_LISTENERS: INTERNAL://:29092,EXTERNAL://:9092,CONTROLLER://:29093
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-1:29092,EXTERNAL://${JACKDAW_ADVERTISED_HOST:-localhost}:9092
      JACKDAW_ADMIN_PORT: 9644
      JACKDAW_CONSOLE_COMMAND: docker-compose exec -T broker-1 jackdaw
    ports:
      - '${JACKDAW_BIND_ADDRESS:-127.0.0.1}:9092:9092'
      - '127.0.0.1:9644:9644'
      - '127.0.0.1:8081:8081'
    volumes:
      - broker-1:/var/lib/jackdaw

  broker-2:
    <<: *broker
    hostname: broker-2
    environment:
      <<: *first-environment
      KAFKA_NODE_ID: 2
      KAFKA_LISTENERS: INTERNAL://:29092,EXTERNAL://:9093,CONTROLLER://:29093
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-2:29092,EXTERNAL://${JACKDAW_ADVERTISED_HOST:-localhost}:9093
      JACKDAW_ADMIN_PORT: 9645
      JACKDAW_CONSOLE_COMMAND: docker-compose exec -T broker-2 jackdaw
    ports:
      - '${JACKDAW_BIND_ADDRESS:-127.0.0.1}:9093:9093'
      - '127.0.0.1:9645:9645'
      - '127.0.0.1:8082:8081'
    volumes:
      - broker-2:/var/lib/jackdaw

  broker-3:
    <<: *broker
    hostname: broker-3
    environment:
      <<: *first-environment
      KAFKA_NODE_ID: 3
      KAFKA_LISTENERS: INTERNAL://:29092,EXTERNAL://:9094,CONTROLLER://:29093
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-3:29092,EXTERNAL://${JACKDAW_ADVERTISED_HOST:-localhost}:9094
      JACKDAW_ADMIN_PORT: 9646
      JACKDAW_CONSOLE_COMMAND: docker-compose exec -T broker-3 jackdaw
    ports:
      - '${JACKDAW_BIND_ADDRESS:-127.0.0.1}:9094:9094'
      - '127.0.0.1:9646:9646'
      - '127.0.0.1:8083:8081'
    volumes:
      - broker-3:/var/lib/jackdaw

  broker-4:
    <<: *broker
    # Starts only if it is named on the command line.
    profiles: [more]
    hostname: broker-4
    environment:
      <<: *environment
      KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: broker-1:29093,broker-2:29093,broker-3:29093
      KAFKA_NODE_ID: 4
      KAFKA_LISTENERS: INTERNAL://:29092,EXTERNAL://:9095,CONTROLLER://:29093
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-4:29092,EXTERNAL://${JACKDAW_ADVERTISED_HOST:-localhost}:9095
      JACKDAW_ADMIN_PORT: 9647
      JACKDAW_CONSOLE_COMMAND: docker-compose exec -T broker-4 jackdaw
    ports:
      - '${JACKDAW_BIND_ADDRESS:-127.0.0.1}:9095:9095'
      - '127.0.0.1:9647:9647'
      - '127.0.0.1:8084:8081'
    volumes:
      - broker-4:/var/lib/jackdaw

volumes:
  broker-1: {}
  broker-2: {}
  broker-3: {}
  broker-4: {}
