"""Produces and consumes until it is killed, for telemetry.ts. Arguments: bootstrap servers, a topic and a prefix for ids."""
import sys
import time

from confluent_kafka import Consumer, Producer

servers, topic, name = sys.argv[1:]
producer = Producer({'bootstrap.servers': servers, 'client.id': f'{name}-producer'})
consumer = Consumer({'bootstrap.servers': servers, 'client.id': f'{name}-consumer', 'group.id': name})
consumer.subscribe([topic])
while True:
    producer.produce(topic, b'hello')
    producer.poll(0)
    consumer.consume(100, 0.1)
    time.sleep(0.1)
