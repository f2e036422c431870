"""librdkafka's load for the lost-writes report. bench/sick-broker/lost-writes/writers.ts has the arguments and the output."""
import itertools
import sys
import time

from confluent_kafka import Producer

bootstrap, topic, acks, period_ms = sys.argv[1:]
producer = Producer({"bootstrap.servers": bootstrap, "acks": acks})


def report(error, record):
    print(record.partition(), record.value().decode(), "error" if error else "ok", flush=True)


start = time.monotonic()
for n in itertools.count():
    time.sleep(max(0, start + n * int(period_ms) / 1000 - time.monotonic()))
    for partition in range(3):
        producer.produce(topic, str(n), partition=partition, on_delivery=report)
    producer.poll(0)
