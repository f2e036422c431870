"""Tests the features of one kafka-python version, 1.4 or later.

kafka_python.py BOOTSTRAP PREFIX FEATURE... prints one JSON line per feature. The features are defined in ../features.ts.
"""
import functools
import os
import threading

from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, KafkaAdminClient, NewPartitions, NewTopic
from kafka.errors import KafkaError
from kafka.structs import OffsetAndMetadata

from trying import Absent, bootstrap, expect, login, try_features, until

FIRST_MS = 1700000000000
servers = {"bootstrap_servers": bootstrap.split(",")}
if login[0]:
    servers.update(zip(("ssl_cafile", "sasl_plain_username", "sasl_plain_password"), login))
    servers.update(security_protocol="SASL_SSL", sasl_mechanism="SCRAM-SHA-512")
admin = KafkaAdminClient(**servers)


def round_trip(topic, **settings):
    create(topic, 3)
    values = [("%d:" % i + "jackdaw " * 50).encode() for i in range(100)]
    produce(topic, [dict(key=b"k%d" % i, value=value) for i, value in enumerate(values)], **settings)
    read = sorted(record.value for record in read_all(topic, 3, len(values)))
    expect("100 records, each once", read == sorted(values))


def transactions(topic):
    if not hasattr(KafkaProducer, "init_transactions"):
        raise Absent()
    create(topic, 1)
    older, newer = [KafkaProducer(transactional_id=topic, **servers) for _ in range(2)]

    def begin(producer, value, position):
        producer.begin_transaction()
        producer.send(topic, value).get(30)
        producer.send_offsets_to_transaction({TopicPartition(topic, 0): offset(position)}, topic)

    older.init_transactions()
    begin(older, b"aborted", 1)
    older.abort_transaction()
    begin(older, b"committed", 2)
    older.commit_transaction()
    begin(older, b"fenced", 3)
    newer.init_transactions()
    try:
        older.commit_transaction()
        is_fenced = False
    except KafkaError:
        is_fenced = True
    expect("a fence", is_fenced)
    begin(newer, b"newer", 4)
    newer.commit_transaction()
    read = [record.value for record in read_all(topic, 1, 2, isolation_level="read_committed")]
    expect("what was committed, not %s" % read, read == [b"committed", b"newer"])
    group = KafkaConsumer(group_id=topic, **servers)
    until("the offset of the last commit", lambda: group.committed(TopicPartition(topic, 0)) == 4)
    group.close()


def headers(topic):
    create(topic, 1)
    sent = [("a", b"1"), ("a", b"2"), ("empty", b"")]
    produce(topic, [dict(value=b"value", timestamp_ms=FIRST_MS, headers=sent), dict(key=b"key", timestamp_ms=FIRST_MS + 1)])
    first, second = read_all(topic, 1, 2)
    expect("the headers as sent, not %s" % (first.headers,), list(first.headers) == sent)
    expect("the timestamps as sent", [first.timestamp, second.timestamp] == [FIRST_MS, FIRST_MS + 1])
    expect("a tombstone", second.value is None)


class Member:
    """A consumer in its own thread, because all members of a group must poll concurrently."""

    def __init__(self, topic):
        self.topic, self.read, self.assigned, self.error = topic, set(), 0, None
        self.stopping, self.commits = threading.Event(), {}
        self.thread = threading.Thread(target=self.run)
        self.thread.daemon = True
        self.thread.start()

    def run(self):
        try:
            settings = dict(servers, group_id=self.topic, auto_offset_reset="earliest", enable_auto_commit=False)
            consumer = KafkaConsumer(self.topic, heartbeat_interval_ms=300, **settings)
            while not self.stopping.is_set():
                for records in consumer.poll(timeout_ms=1000).values():
                    self.read.update(record.value for record in records)
                self.assigned = len(consumer.assignment())
            if self.commits:
                consumer.commit(self.commits)
            consumer.close()
        except Exception as error:  # told by `check`, in the main thread
            self.error = error

    def check(self):
        if self.error is not None:
            raise self.error
        return True

    def __str__(self):
        return "%d partitions, %s read" % (self.assigned, sorted(self.read))

    def stop(self, commits=None):
        self.commits = commits or {}
        self.stopping.set()
        self.thread.join(30)
        self.check()


def offset(number):
    """Newer versions also require a leader epoch."""
    return OffsetAndMetadata(*([number, ""] + [-1] * (len(OffsetAndMetadata._fields) - 2)))


def groups(topic):
    create(topic, 4)
    produce(topic, [dict(value=b"first-%d" % i, partition=i) for i in range(4)])
    one = Member(topic)
    until("the first member to read all", lambda: one.check() and len(one.read) == 4, one)
    two = Member(topic)
    until("two partitions for each of two members", lambda: one.check() and two.check() and one.assigned == two.assigned == 2)
    two.stop()
    until("all partitions for the one that stays", lambda: one.check() and one.assigned == 4)
    one.stop({TopicPartition(topic, i): offset(1) for i in range(4)})
    produce(topic, [dict(value=b"second-%d" % i, partition=i) for i in range(4)])
    restarted = Member(topic)
    until("what came after the restart", lambda: restarted.check() and len(restarted.read) == 4)
    restarted.stop()
    expect("only what was not committed, not %s" % restarted.read, restarted.read == {b"second-%d" % i for i in range(4)})


def times(topic):
    create(topic, 1)
    for i in range(3):
        produce(topic, [dict(value=b"x", timestamp_ms=FIRST_MS + 1000 * i)])
    partition, consumer = TopicPartition(topic, 0), KafkaConsumer(**servers)
    found = consumer.offsets_for_times({partition: FIRST_MS + 500})[partition]
    expect("offset 1, not %s" % (found,), (found.offset, found.timestamp) == (1, FIRST_MS + 1000))
    expect("none after the last", consumer.offsets_for_times({partition: FIRST_MS + 5000})[partition] is None)
    ends = [consumer.beginning_offsets([partition])[partition], consumer.end_offsets([partition])[partition]]
    expect("begin and end", ends == [0, 3])
    consumer.close()


def topic_admin(topic):
    create(topic, 2)

    def alter():
        # The client first describes the topic on any broker, and fails if that one has not seen its creation yet.
        try:
            admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": "3600000"})])
        except ValueError:
            return False
        return True

    until("the client knows the topic's configs", alter)
    resource = ConfigResource(ConfigResourceType.TOPIC, topic)
    until("the changed configuration", lambda: "3600000" in str(admin.describe_configs([resource])))
    admin.create_partitions({topic: NewPartitions(5)})
    consumer = KafkaConsumer(**servers)
    # `topics` refreshes the metadata that the other call reads.
    until("five partitions", lambda: topic in consumer.topics() and len(consumer.partitions_for_topic(topic)) == 5)
    admin.delete_topics([topic])
    until("it is gone", lambda: topic not in consumer.topics())
    consumer.close()


def group_admin(topic):
    listing = getattr(admin, "list_groups", None) or admin.list_consumer_groups
    describing = getattr(admin, "describe_groups", None) or admin.describe_consumer_groups
    deleting = getattr(admin, "delete_groups", None) or getattr(admin, "delete_consumer_groups", None)
    create(topic, 1)
    produce(topic, [dict(value=b"x")])
    one = Member(topic)
    until("a record", lambda: one.check() and one.read)
    expect("it is listed", topic in str(listing()))
    described = str(describing([topic]))
    expect("its member, not %s" % described, "Stable" in described and "kafka-python" in described)
    one.stop({TopicPartition(topic, 0): offset(1)})
    if deleting is None:
        raise Absent("no call that deletes one")
    deleting([topic])
    expect("it is gone", topic not in str(listing()))


def delete_records(topic):
    if not hasattr(admin, "delete_records"):
        raise Absent()
    create(topic, 1)
    for value in (b"a", b"b", b"c"):
        produce(topic, [dict(value=value)])
    admin.delete_records({TopicPartition(topic, 0): 2})
    expect("the rest", read_all(topic, 1, 1)[0].value == b"c")


def create(topic, partitions):
    admin.create_topics([NewTopic(topic, partitions, 3)])


def produce(topic, records, **settings):
    try:
        producer = KafkaProducer(acks="all", linger_ms=5, **dict(servers, **settings))
    except (AssertionError, ValueError) as error:
        raise Absent() if settings else error
    answers = [producer.send(topic, **record) for record in records]
    for answer in answers:
        answer.get(30)
    producer.close()


def read_all(topic, partitions, count, **settings):
    consumer, read = KafkaConsumer(auto_offset_reset="earliest", **dict(servers, **settings)), []
    consumer.assign([TopicPartition(topic, i) for i in range(partitions)])

    def has_all():
        for records in consumer.poll(timeout_ms=200).values():
            read.extend(records)
        return len(read) >= count

    until("%d records" % count, has_all)
    consumer.close()
    return read


try_features(
    {
        "records": round_trip,
        "idempotence": functools.partial(round_trip, enable_idempotence=True),
        "transactions": transactions,
        "headers": headers,
        "groups": groups,
        "times": times,
        "topic-admin": topic_admin,
        "group-admin": group_admin,
        "delete-records": delete_records,
    },
    {codec: functools.partial(round_trip, compression_type=codec) for codec in ("gzip", "snappy", "lz4", "zstd")},
)
os._exit(0)
