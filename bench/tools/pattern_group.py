"""Runs a group of two librdkafka consumers that subscribe to a pattern: pattern_group.py BOOTSTRAP PATTERN PARTITIONS

Prints "ready" once both have partitions, and all partitions have been read to their end. Runs until it is killed.
"""
import sys

from confluent_kafka import Consumer, KafkaError

bootstrap, pattern, partitions = sys.argv[1], sys.argv[2], int(sys.argv[3])
config = {'bootstrap.servers': bootstrap, 'group.id': 'wide', 'enable.auto.commit': False, 'enable.partition.eof': True}
members = [Consumer(config) for _ in range(2)]
ended = set()
for member in members:
    member.subscribe([pattern], on_assign=lambda _, assigned: ended.difference_update((p.topic, p.partition) for p in assigned))

is_ready = False
while True:
    for member in members:
        for message in member.consume(1000, 0.1):
            if message.error() and message.error().code() == KafkaError._PARTITION_EOF:
                ended.add((message.topic(), message.partition()))
    if not is_ready and len(ended) == partitions and all(member.assignment() for member in members):
        is_ready = True
        print('ready', flush=True)
