"""Tests that librdkafka and kafka-python get the same results from a delayed topic as from a normal one, only later.

Each client writes the same records to both topics and sends the same requests. Records that are not yet due must be
invisible. Once they are due, they must look like those of the normal topic.
"""
import time
import unittest

import confluent_kafka as rd
import kafka
from confluent_kafka.admin import AlterConfigOpType, ConfigEntry, ConfigResource, OffsetSpec

from support import bootstrap, patience_s, wait_until
from test_confluent import admin_client, create, produce, results

delay_key = "jackdaw.delivery.delay.ms"
short_ms, hour_ms = 700, 3_600_000
append_time = {"message.timestamp.type": "LogAppendTime"}


def now_ms():
    return int(time.time() * 1000)


def records(first, end):
    return [(b"k%d" % i, b"v%d" % i, [("n", b"%d" % i)]) for i in range(first, end)]


class Librdkafka:
    def write(self, topic, written):
        """Returns the offset and timestamp of each record."""
        delivered = produce(topic, [(key, value, {"headers": headers}) for key, value, headers in written])
        return [(message.offset(), message.timestamp()[1]) for message in delivered]

    def open(self, topic):
        self.partition = lambda offset: rd.TopicPartition(topic, 0, offset)
        settings = {"group.id": topic, "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 50}
        self.consumer = rd.Consumer({"bootstrap.servers": bootstrap, **settings})
        self.consumer.assign([self.partition(0)])
        self.eof = None

    def poll(self):
        found = []
        for message in self.consumer.consume(100, 0.02):
            if message.error() is None:
                is_append_time = message.timestamp()[0] == rd.TIMESTAMP_LOG_APPEND_TIME
                found.append((message.offset(), message.key(), message.value(), message.headers(), is_append_time))
            else:
                assert message.error().code() == rd.KafkaError._PARTITION_EOF, message.error()
                self.eof = message.offset()
        return found

    def has_reached(self, end):
        """Uses the watermarks cached from fetch responses."""
        return self.eof == end

    def offset_for(self, time_ms):
        offset = self.consumer.offsets_for_times([self.partition(time_ms)], patience_s)[0].offset
        return None if offset == rd.OFFSET_END else offset

    def answers(self):
        consumer, partition, admin = self.consumer, self.partition(0), admin_client()
        consumer.commit(offsets=[self.partition(1)], asynchronous=False)
        committed = consumer.committed([partition], patience_s)[0].offset
        fetched_end = consumer.get_watermark_offsets(partition, cached=True)[1]
        start, end = consumer.get_watermark_offsets(partition, patience_s)
        listed = lambda spec, **how: results(admin.list_offsets({partition: spec}, **how))[partition].offset
        return {
            "start": start,
            "ends": {
                end,
                fetched_end,
                self.eof,
                listed(OffsetSpec.latest()),
                listed(OffsetSpec.latest(), isolation_level=rd.IsolationLevel.READ_COMMITTED),
            },
            "position": consumer.position([partition])[0].offset,
            "committed": committed,
            "lag": end - committed,
            "newest": listed(OffsetSpec.max_timestamp()),
        }


class KafkaPython:
    def write(self, topic, written):
        producer = kafka.KafkaProducer(bootstrap_servers=bootstrap)
        sent = [producer.send(topic, value, key=key, headers=headers) for key, value, headers in written]
        delivered = [future.get(patience_s) for future in sent]
        producer.close()
        return [(one.offset, one.timestamp) for one in delivered]

    def open(self, topic):
        self.partition = kafka.TopicPartition(topic, 0)
        self.consumer = kafka.KafkaConsumer(
            bootstrap_servers=bootstrap, group_id=topic, enable_auto_commit=False, fetch_max_wait_ms=50
        )
        self.consumer.assign([self.partition])
        self.consumer.seek(self.partition, 0)

    def poll(self):
        found = self.consumer.poll(20).get(self.partition, [])
        return [(one.offset, one.key, one.value, one.headers, one.timestamp_type == 1) for one in found]

    def has_reached(self, end):
        return self.consumer.highwater(self.partition) == end

    def offset_for(self, time_ms):
        found = self.consumer.offsets_for_times({self.partition: time_ms})[self.partition]
        return None if found is None else found.offset

    def answers(self):
        consumer, partition = self.consumer, self.partition
        consumer.commit({partition: kafka.structs.OffsetAndMetadata(1, "", -1)})
        committed, end = consumer.committed(partition), consumer.end_offsets([partition])[partition]
        return {
            "start": consumer.beginning_offsets([partition])[partition],
            "ends": {end, consumer.highwater(partition)},
            "position": consumer.position(partition),
            "committed": committed,
            "lag": end - committed,
        }


class Side:
    """Produces to and consumes from one topic with one client."""

    def __init__(self, test, client, config):
        self.client, self.topic = client, create("delays", config={**append_time, **config})
        self.written, self.read, self.read_ms = [], [], []
        client.open(self.topic)
        test.addCleanup(client.consumer.close)

    def write(self, written):
        # Ensure that these records have a later timestamp than the previous ones.
        wait_until("the next millisecond", lambda: not self.written or now_ms() > self.written[-1][1])
        self.written += self.client.write(self.topic, written)
        return [offset for offset, _ in self.written]

    def look(self, end):
        """Reads up to `end` and returns everything that the client can observe."""

        def has_all():
            found = self.client.poll()
            self.read += found
            self.read_ms += [now_ms()] * len(found)
            return len(self.read) >= end and self.client.has_reached(end)

        wait_until("%d records of %s" % (end, self.topic), has_all)
        first_ms, third_ms = self.written[0][1], self.written[2][1]
        times = [0, first_ms, third_ms, self.written[3][1] if len(self.written) > 3 else third_ms + 1, now_ms() + hour_ms]
        by_time = [self.client.offset_for(time_ms) for time_ms in times]
        return {**self.client.answers(), "by time": by_time, "records": self.read + self.client.poll()}

    def set_delay(self, delay_ms):
        entry = ConfigEntry(delay_key, str(delay_ms), incremental_operation=AlterConfigOpType.SET)
        resource, admin = ConfigResource("topic", self.topic, incremental_configs=[entry]), admin_client()
        results(admin.incremental_alter_configs([resource]))
        # Brokers apply metadata in order, so one that knows the newer topic also knows the delay.
        create("after-the-change")


class Delays(unittest.TestCase):
    def compare(self, client):
        ordinary, delayed = Side(self, client(), {}), Side(self, client(), {delay_key: str(short_ms)})
        for side in (ordinary, delayed):
            side.write(records(0, 2))
            self.assertEqual(side.write(records(2, 3)), [0, 1, 2])
        # Check the delayed topic first, while its records are not yet due.
        late, before = delayed.look(3), ordinary.look(3)
        self.assertEqual((before["ends"], before["lag"], before["by time"]), ({3}, 2, [0, 0, 2, None, None]))
        self.assertEqual(before["records"], [(i, *record, True) for i, record in enumerate(records(0, 3))])
        self.assertEqual(late, before)
        for (_, written_ms), read_ms in zip(delayed.written, delayed.read_ms):
            self.assertGreaterEqual(read_ms, written_ms + short_ms, "never early")

        delayed.set_delay(hour_ms)
        self.assertEqual(delayed.write(records(3, 4)), [0, 1, 2, 3])
        self.assertEqual(delayed.look(3), before, "a record that waits counts for nobody")

        delayed.set_delay(short_ms)
        ordinary.write(records(3, 4))
        after = ordinary.look(4)
        self.assertEqual((after["ends"], after["lag"], after["by time"]), ({4}, 3, [0, 0, 2, 3, None]))
        self.assertEqual(delayed.look(4), after)

    def test_librdkafka_sees_a_delayed_topic_as_an_ordinary_one_but_later(self):
        self.compare(Librdkafka)

    def test_kafka_python_sees_a_delayed_topic_as_an_ordinary_one_but_later(self):
        self.compare(KafkaPython)


if __name__ == "__main__":
    unittest.main()
