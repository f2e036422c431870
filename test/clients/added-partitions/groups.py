"""Runs a classic and a consumer group on librdkafka with the default offset reset. main.ts describes the interface."""
import sys

from confluent_kafka import Consumer

bootstrap, role = sys.argv[1:]
config = {"bootstrap.servers": bootstrap, "topic.metadata.refresh.interval.ms": 2000}
consumers: dict[str, Consumer] = {}
for protocol in ("classic", "consumer"):
    group = f"librdkafka-{protocol}-{role}"
    consumers[group] = Consumer({**config, "group.id": group, "group.protocol": protocol})
    consumers[group].subscribe(["orders"])

while consumers:
    for group, consumer in list(consumers.items()):
        values = [record.value().decode() for record in consumer.consume(500, 0.2) if record.error() is None]
        for value in values:
            print(group, value, flush=True)
        if role in values:
            consumers.pop(group).close()
