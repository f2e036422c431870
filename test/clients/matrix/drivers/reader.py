"""Reads logs with a Python client. ../../log-kinds/readers.ts describes the arguments and the output."""
import asyncio
import sys

bootstrap, names, group, library, isolation, max_bytes = sys.argv[1:]
topics = names.split(",")
settings = {
    "bootstrap_servers": bootstrap,
    "auto_offset_reset": "earliest",
    "isolation_level": isolation,
    "max_partition_fetch_bytes": int(max_bytes),
}


def print_record(topic: str, offset: int, key: bytes | None, value: bytes | None) -> None:
    print("record", topic, offset, (key or b"").decode(errors="replace"), (value or b"").decode(errors="replace"), flush=True)


def run_confluent() -> None:
    from confluent_kafka import Consumer, KafkaException

    consumer = Consumer({"group.id": group, **{name.replace("_", "."): value for name, value in settings.items()}})
    consumer.subscribe(topics)
    while True:
        record = consumer.poll()
        if record.error() is not None:
            raise KafkaException(record.error())
        print_record(record.topic(), record.offset(), record.key(), record.value())


def run_kafka_python() -> None:
    from kafka import KafkaConsumer

    for record in KafkaConsumer(*topics, **settings):
        print_record(record.topic, record.offset, record.key, record.value)


async def run_aiokafka() -> None:
    from aiokafka import AIOKafkaConsumer

    consumer = AIOKafkaConsumer(*topics, **settings)
    await consumer.start()
    async for record in consumer:
        print_record(record.topic, record.offset, record.key, record.value)


{"confluent-kafka": run_confluent, "kafka-python": run_kafka_python, "aiokafka": lambda: asyncio.run(run_aiokafka())}[library]()
