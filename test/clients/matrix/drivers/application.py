"""Producers and consumers for the failover measurement. ../../failover/libraries.ts describes the arguments and the output."""
import asyncio
import os
import sys
import threading

bootstrap, topic, group, library, role = sys.argv[1:]


def report(line: str) -> None:
    # One write for each line, because the libraries call back from their own threads.
    os.write(1, f"{line}\n".encode())


def process(partition: int, offset: int, value: bytes) -> None:
    report(f"record {partition} {offset} {value.decode()}")


def on_result(value: bytes, error: object) -> None:
    report(f"sent {value.decode()}" if error is None else f"failed {value.decode()} {error}")


def confluent_producer() -> None:
    from confluent_kafka import Producer

    producer = Producer({"bootstrap.servers": bootstrap})

    def poll() -> None:
        while True:
            producer.poll(1)

    threading.Thread(target=poll, daemon=True).start()
    for line in sys.stdin.buffer:
        producer.produce(topic, line.strip(), line.strip(), on_delivery=lambda error, record: on_result(record.value(), error))


def confluent_consumer() -> None:
    from confluent_kafka import Consumer

    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group})
    consumer.subscribe([topic])
    while True:
        record = consumer.poll(1)
        if record is not None and record.error() is not None:
            print(record.error(), file=sys.stderr)
        elif record is not None:
            process(record.partition(), record.offset(), record.value())


def kafka_python_producer() -> None:
    from kafka import KafkaProducer

    producer = KafkaProducer(bootstrap_servers=bootstrap.split(","))
    for line in sys.stdin.buffer:
        value = line.strip()
        future = producer.send(topic, value, value)
        future.add_callback(lambda _, value=value: on_result(value, None))
        future.add_errback(lambda error, value=value: on_result(value, error))


def kafka_python_consumer() -> None:
    from kafka import KafkaConsumer

    for record in KafkaConsumer(topic, bootstrap_servers=bootstrap.split(","), group_id=group):
        process(record.partition, record.offset, record.value)


async def aiokafka_producer() -> None:
    from aiokafka import AIOKafkaProducer

    producer = AIOKafkaProducer(bootstrap_servers=bootstrap)
    await producer.start()
    while value := (await asyncio.to_thread(sys.stdin.buffer.readline)).strip():
        future = await producer.send(topic, value, value)
        future.add_done_callback(lambda done, value=value: on_result(value, done.exception()))


async def aiokafka_consumer() -> None:
    from aiokafka import AIOKafkaConsumer

    consumer = AIOKafkaConsumer(topic, bootstrap_servers=bootstrap, group_id=group)
    await consumer.start()
    async for record in consumer:
        process(record.partition, record.offset, record.value)


{
    ("confluent-kafka", "producer"): confluent_producer,
    ("confluent-kafka", "consumer"): confluent_consumer,
    ("kafka-python", "producer"): kafka_python_producer,
    ("kafka-python", "consumer"): kafka_python_consumer,
    ("aiokafka", "producer"): lambda: asyncio.run(aiokafka_producer()),
    ("aiokafka", "consumer"): lambda: asyncio.run(aiokafka_consumer()),
}[library, role]()
