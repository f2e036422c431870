"""Kills or freezes a leader under load. With both clients, acknowledged records must survive exactly once and in order."""
import contextlib
import itertools
import json
import os
import signal
import threading
import unittest

from confluent_kafka import Consumer as RdConsumer
from confluent_kafka import KafkaError, KafkaException
from confluent_kafka import Producer as RdProducer
from confluent_kafka import TopicPartition as RdPartition
from confluent_kafka.admin import AdminClient, NewTopic
from kafka import KafkaProducer

from support import bootstrap, dev, fresh, patience_s, wait_until, wait_until_known


class Failover(unittest.TestCase):
    def setUp(self):
        self.admin = AdminClient({"bootstrap.servers": bootstrap})
        self.topic = fresh("failover")
        created = self.admin.create_topics([NewTopic(self.topic, 1, 3, config={"min.insync.replicas": "2"})])
        created[self.topic].result(patience_s)
        wait_until("a full ISR", self.is_isr_full)

    def partition(self):
        return self.admin.list_topics(self.topic, timeout=10).topics[self.topic].partitions.get(0)

    def is_isr_full(self):
        partition = self.partition()
        return partition is not None and len(partition.isrs) == 3

    def kill_the_leader_under(self, send, acknowledged):
        """Calls `send(i)` until 500 records have been acknowledged after the leader was killed."""
        is_over = threading.Event()

        def produce():
            i = 0
            while not is_over.is_set():
                send(i)
                i += 1

        thread = threading.Thread(target=produce, daemon=True)
        thread.start()
        wait_until("traffic", lambda: len(acknowledged) > 500)
        leader = self.partition().leader
        dev("kill", str(leader))
        try:
            killed_at = len(acknowledged)
            wait_until("traffic after the kill", lambda: len(acknowledged) > killed_at + 500)
        finally:
            is_over.set()
            dev("start", str(leader))
            thread.join(patience_s)
        wait_until("a full ISR again", self.is_isr_full)

    def expect_all(self, acknowledged):
        consumer = RdConsumer({"bootstrap.servers": bootstrap, "group.id": fresh("reader")})
        partition = RdPartition(self.topic, 0, 0)
        consumer.assign([partition])
        _, end = consumer.get_watermark_offsets(partition, timeout=20)
        values = []

        def read():
            values.extend(int(message.value()) for message in consumer.consume(500, 0.2) if message.error() is None)
            return len(values) >= end

        wait_until("%d records" % end, read)
        consumer.close()
        self.assertEqual(values, sorted(set(values)), "an idempotent producer's records are in order, each once")
        self.assertEqual(set(acknowledged) - set(values), set(), "acknowledged records are missing")

    def test_confluent_loses_and_repeats_nothing(self):
        acknowledged, failed = [], []
        producer = RdProducer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "linger.ms": 1})

        def send(i):
            note = lambda error, message: failed.append(error) if error else acknowledged.append(int(message.value()))
            producer.produce(self.topic, b"%d" % i, on_delivery=note)
            producer.poll(0.0005)
            while i - len(acknowledged) > 5000 and not failed:
                producer.poll(0.05)

        self.kill_the_leader_under(send, acknowledged)
        self.assertEqual(producer.flush(patience_s), 0)
        self.assertEqual(failed, [])
        self.expect_all(acknowledged)

    def test_send_offsets_to_transaction_survives_a_restart_of_the_group_coordinator(self):
        """librdkafka#5511: the call hangs if the cached coordinator has disappeared from Metadata."""
        group = fresh("group")
        consumer = RdConsumer({"bootstrap.servers": bootstrap, "group.id": group})
        self.addCleanup(consumer.close)
        producer = RdProducer({"bootstrap.servers": bootstrap, "transactional.id": fresh("app")})
        producer.init_transactions(patience_s)

        def commit(offset):
            producer.begin_transaction()
            offsets = [RdPartition(self.topic, 0, offset)]
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), patience_s)
            producer.commit_transaction(patience_s)

        commit(1)
        coordinator = self.admin.describe_consumer_groups([group])[group].result(patience_s).coordinator.id
        dev("kill", str(coordinator))
        try:
            # The old client may queue its next request on the dead connection, where it would time out.
            self.admin = AdminClient({"bootstrap.servers": bootstrap})
            wait_until("the broker to be fenced", lambda: coordinator not in self.partition().isrs)
            self.assertIn(coordinator, producer.list_topics(self.topic, timeout=patience_s).brokers)
        finally:
            dev("start", str(coordinator))
        wait_until("a full ISR again", self.is_isr_full)
        thread = threading.Thread(target=commit, args=(2,), daemon=True)
        thread.start()
        thread.join(patience_s)

        def committed():
            try:
                return consumer.committed([RdPartition(self.topic, 0)], patience_s)
            except KafkaException as failure:
                # librdkafka does not retry this call when the coordinator has just moved back.
                if failure.args[0].code() != KafkaError.NOT_COORDINATOR:
                    raise
                return None

        self.assertEqual(wait_until("the group coordinator", committed)[0].offset, 2)

    def test_send_offsets_to_transaction_survives_a_silent_group_coordinator(self):
        """A silent broker does disappear from Metadata, so the transaction coordinator must end the hang."""
        group = fresh("group")
        consumer = RdConsumer({"bootstrap.servers": bootstrap, "group.id": group})
        self.addCleanup(consumer.close)
        producer = RdProducer({"bootstrap.servers": bootstrap, "transactional.id": fresh("app"), "socket.timeout.ms": 5000})
        producer.init_transactions(patience_s)
        committed = []

        def commit(offset):
            producer.begin_transaction()
            offsets = [RdPartition(self.topic, 0, offset)]
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), patience_s)
            producer.commit_transaction(patience_s)
            committed.append(offset)

        def is_omitted():
            try:
                return coordinator not in producer.list_topics(self.topic, timeout=1).brokers
            except KafkaException:
                return False  # The request went to the silent broker.

        commit(1)
        # Connect to every broker, so that the producer has another one to ask for metadata.
        topic = self.topic_led_by_each_broker()
        producer.begin_transaction()
        for partition in range(3):
            producer.produce(topic, b"", partition=partition)
        producer.commit_transaction(patience_s)
        coordinator = self.admin.describe_consumer_groups([group])[group].result(patience_s).coordinator.id
        with self.frozen(coordinator):
            wait_until("the broker to be omitted", is_omitted)
        threading.Thread(target=commit, args=(2,), daemon=True).start()
        wait_until("the second commit", lambda: 2 in committed)

    def test_a_dotnet_client_lists_groups_and_sends_offsets_while_the_group_coordinator_is_stopped(self):
        """An error in a group listing crashes Confluent.Kafka, so it is not told about a stopped broker, but must not hang."""
        dotnet = {"bootstrap.servers": bootstrap, "client.software.name": "confluent-kafka-dotnet"}
        group = fresh("group")
        consumer = RdConsumer({"bootstrap.servers": bootstrap, "group.id": group})
        self.addCleanup(consumer.close)
        producer = RdProducer({**dotnet, "transactional.id": fresh("app")})
        producer.init_transactions(patience_s)
        topic = self.topic_led_by_each_broker()
        committed = []

        def commit(offset):
            producer.begin_transaction()
            for partition in range(3):
                producer.produce(topic, b"", partition=partition)
            producer.send_offsets_to_transaction([RdPartition(topic, 0, offset)], consumer.consumer_group_metadata(), patience_s)
            producer.commit_transaction(patience_s)
            committed.append(offset)

        def is_omitted():
            try:
                return coordinator not in producer.list_topics(topic, timeout=1).brokers
            except KafkaException:
                return False  # The request went to the stopped broker.

        commit(1)
        coordinator = self.admin.describe_consumer_groups([group])[group].result(patience_s).coordinator.id
        old_admin = AdminClient(dotnet)
        old_admin.list_consumer_groups(request_timeout=10).result()
        self.stop_cleanly(coordinator)
        try:
            for admin in (AdminClient(dotnet), old_admin):
                self.assertEqual(admin.list_consumer_groups(request_timeout=10).result().errors, [])
            wait_until("the broker to be omitted", is_omitted)
            threading.Thread(target=commit, args=(2,), daemon=True).start()
            wait_until("the second commit", lambda: 2 in committed)
        finally:
            dev("start", str(coordinator))
        wait_until("a full ISR again", self.is_isr_full)

    def test_a_producer_leaves_a_silent_leader_without_disturbing_its_other_partitions(self):
        topic = self.topic_led_by_each_broker()
        offsets, errors = [[], [], []], []
        # With this timeout, only the brokers can make the producer move on in time.
        producer = RdProducer({"bootstrap.servers": bootstrap, "socket.timeout.ms": 300000, "error_cb": errors.append})
        sequence = itertools.count()

        def note(error, message):
            if error:
                errors.append(error)
            else:
                offsets[message.partition()].append((int(message.value()), message.offset()))

        def send_until_acknowledged(count):
            def send():
                for _ in range(10):
                    value = b"%d" % next(sequence)
                    for partition in range(3):
                        producer.produce(topic, value, partition=partition, on_delivery=note)
                    producer.poll(0.002)
                return all(len(acknowledged) > count for acknowledged in offsets)

            wait_until("%d records in each partition" % count, send)

        send_until_acknowledged(100)
        with self.frozen(3):
            send_until_acknowledged(len(offsets[2]) + 1000)
            self.assertEqual(producer.flush(patience_s), 0)
        self.assertEqual(errors, [])
        for acknowledged in offsets[:2]:
            self.assertEqual([(value, offset) for value, offset in acknowledged if value != offset], [])

    def topic_led_by_each_broker(self):
        topic = fresh("spread")
        created = self.admin.create_topics([NewTopic(topic, 3, replica_assignment=[[1, 2, 3], [2, 3, 1], [3, 1, 2]])])
        created[topic].result(patience_s)
        wait_until_known(topic, 3)
        return topic

    def stop_cleanly(self, broker):
        def pid():
            return json.loads(dev("status", "-o", "json"))["brokers"][broker - 1]["pid"]

        os.kill(pid(), signal.SIGTERM)
        wait_until("broker %d to exit" % broker, lambda: pid() is None)

    @contextlib.contextmanager
    def frozen(self, broker):
        dev("pause", str(broker))
        try:
            yield
        finally:
            dev("resume", str(broker))
        wait_until("a full ISR again", self.is_isr_full)

    def test_kafka_python_loses_and_repeats_nothing(self):
        acknowledged, failed = [], []
        producer = KafkaProducer(bootstrap_servers=bootstrap, enable_idempotence=True, acks="all")

        def send(i):
            future = producer.send(self.topic, b"%d" % i)
            future.add_callback(lambda _: acknowledged.append(i))
            future.add_errback(failed.append)
            future.get(patience_s) if i % 50 == 49 else None

        self.kill_the_leader_under(send, acknowledged)
        producer.flush(patience_s)
        producer.close()
        self.assertEqual(failed, [])
        self.expect_all(acknowledged)


if __name__ == "__main__":
    unittest.main()
