"""librdkafka's load for the sick-broker benchmark. bench/sick-broker/client-loads.ts describes the arguments and the output."""
import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer

bootstrap, source, target, group, transactional_id, *settings = sys.argv[1:]
config = {"bootstrap.servers": bootstrap, **dict(setting.split("=") for setting in settings)}
partitions, period_s = range(3), 0.5


def report(*fields):
    os.write(1, (" ".join(map(str, fields)) + "\n").encode())


def produce():
    producer = Producer(config)
    for n in itertools.count():
        for partition in partitions:
            done = lambda error, _, n=n, partition=partition: report("produce", partition, n, "error" if error else "ok")
            producer.produce(target, f"{group} produce {n}", partition=partition, on_delivery=done)
        end = time.monotonic() + period_s
        while (left := end - time.monotonic()) > 0:
            producer.poll(left + 0.001)


def consume():
    consumer = Consumer({**config, "group.id": group})
    consumer.subscribe([source])
    while True:
        message = consumer.poll(1)
        if message is not None:
            report("consume", message.partition() or 0, message.offset() or 0, "error" if message.error() else "ok")


def transact():
    producer = None
    for n in itertools.count():
        try:
            if producer is None:
                producer = Producer({**config, "transactional.id": transactional_id})
                producer.init_transactions()
            producer.begin_transaction()
            for partition in partitions:
                producer.produce(target, f"{group} transact {n}", partition=partition)
            producer.commit_transaction()
            report("transact", 0, n, "ok")
        except KafkaException as error:
            print(error, file=sys.stderr)
            report("transact", 0, n, "error")
            producer = None
        time.sleep(period_s)


for role in (produce, consume, transact):
    threading.Thread(target=role).start()
