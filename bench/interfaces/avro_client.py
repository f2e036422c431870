"""Converts between JSON lines and Avro records with confluent-kafka, whose serializers use fastavro.

    avro_client.py BOOTSTRAP REGISTRY TOPIC produce SCHEMA-FILE < LINES
    avro_client.py BOOTSTRAP REGISTRY TOPIC consume PARTITIONS COUNT
"""

import json
import sys
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

bootstrap, registry_url, topic, action, *arguments = sys.argv[1:]
registry = SchemaRegistryClient({"url": registry_url})
context = SerializationContext(topic, MessageField.VALUE)


def produce(schema_file: str) -> None:
    serialize = AvroSerializer(registry, Path(schema_file).read_text())
    producer = Producer({"bootstrap.servers": bootstrap, "queue.buffering.max.messages": 0})
    for line in sys.stdin:
        producer.produce(topic, serialize(json.loads(line), context))
    producer.flush()


def consume(partitions: int, count: int) -> None:
    deserialize = AvroDeserializer(registry)
    # By default, librdkafka pauses for a second whenever its queue is full.
    settings = {"group.id": "unused", "enable.auto.commit": False, "fetch.queue.backoff.ms": 10}
    consumer = Consumer({"bootstrap.servers": bootstrap, **settings})
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(partitions)])
    while count > 0:
        messages = consumer.consume(min(count, 1000))
        for message in messages:
            if message.error():
                raise KafkaException(message.error())
            sys.stdout.write(json.dumps(deserialize(message.value(), context)) + "\n")
        count -= len(messages)


if action == "produce":
    produce(arguments[0])
else:
    consume(int(arguments[0]), int(arguments[1]))
