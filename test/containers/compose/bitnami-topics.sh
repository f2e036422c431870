#!/bin/bash
# Runs before the broker starts (bitnami-single.yml), so it works in the background.
{
  /opt/bitnami/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --create --topic orders --partitions 3
  echo seed | kafka-console-producer.sh --bootstrap-server localhost:9092 --topic orders
} &
