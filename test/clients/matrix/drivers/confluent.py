"""Tests the features of one confluent-kafka version, 0.11 or later, and its bundled librdkafka.

confluent.py BOOTSTRAP PREFIX FEATURE... prints one JSON line per feature. The features are defined in ../features.ts.
Runs on every Python from 3.6.
"""
import functools
import os
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition, libversion
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

from trying import Absent, bootstrap, expect, login, try_features, until

FIRST_MS = 1700000000000
servers = {"bootstrap.servers": bootstrap}
if login[0]:
    servers.update(zip(("ssl.ca.location", "sasl.username", "sasl.password"), login))
    servers.update({"security.protocol": "SASL_SSL", "sasl.mechanisms": "SCRAM-SHA-512"})
    # Before 2.6.1, librdkafka sends an incorrect SCRAM nonce, which Kafka 4 rejects too.
    if libversion()[1] < 0x02060100:
        plain = [os.environ["MATRIX_PLAIN_" + name] for name in ("USER", "PASSWORD")]
        servers.update({"sasl.mechanisms": "PLAIN", "sasl.username": plain[0], "sasl.password": plain[1]})
consuming = dict(servers, **{"auto.offset.reset": "earliest", "enable.auto.commit": False, "enable.partition.eof": False})
admin = AdminClient(servers)


def round_trip(topic, **settings):
    create(topic, 3)
    values = [("%d:" % i + "jackdaw " * 50).encode() for i in range(100)]
    produce([dict(topic=topic, key="k%d" % i, value=value) for i, value in enumerate(values)], **settings)
    read = sorted(m.value() for m in read_all(topic, 3, len(values)))
    expect("100 records, each once", read == sorted(values))


def transactions(topic):
    if not hasattr(Producer, "init_transactions"):
        raise Absent()
    create(topic, 1)
    group = Consumer(dict(consuming, **{"group.id": topic}))
    older, newer = [Producer(dict(servers, **{"transactional.id": topic})) for _ in range(2)]

    def begin(producer, value, offset):
        producer.begin_transaction()
        producer.produce(topic, value)
        producer.flush(30)
        producer.send_offsets_to_transaction([TopicPartition(topic, 0, offset)], group.consumer_group_metadata(), 30)

    older.init_transactions(30)
    begin(older, "aborted", 1)
    older.abort_transaction(30)
    begin(older, "committed", 2)
    older.commit_transaction(30)
    begin(older, "fenced", 3)
    newer.init_transactions(30)
    try:
        older.commit_transaction(30)
        raise AssertionError("the older producer was not fenced")
    except KafkaException as error:
        expect("a fence, not %s" % error, error.args[0].code() == KafkaError._FENCED)
    begin(newer, "newer", 4)
    newer.commit_transaction(30)
    read = [message.value() for message in read_all(topic, 1, 2)]
    expect("what was committed, not %s" % read, read == [b"committed", b"newer"])
    until("the offset of the last commit", lambda: group.committed([TopicPartition(topic, 0)], timeout=20)[0].offset == 4)
    group.close()


def headers(topic):
    create(topic, 1)
    sent = [("a", b"1"), ("a", b"2"), ("empty", b""), ("none", None)]
    first = dict(topic=topic, value="value", timestamp=FIRST_MS, headers=sent)
    produce([first, dict(topic=topic, key="key", timestamp=FIRST_MS + 1)])
    first, second = read_all(topic, 1, 2)
    expect("the headers as sent, not %s" % first.headers(), first.headers() == sent)
    expect("the timestamps as sent", [first.timestamp()[1], second.timestamp()[1]] == [FIRST_MS, FIRST_MS + 1])
    expect("a tombstone", second.value() is None)


def groups(topic, **settings):
    create(topic, 4)
    produce([dict(topic=topic, value="first-%d" % i, partition=i) for i in range(4)])
    one, read = member(topic, **settings), set()
    until("the first member to read all", lambda: poll(one, read) == 4)
    two = member(topic, **settings)

    def are_even():
        poll(one, read)
        poll(two, set())
        return len(one.assignment()) == 2 and len(two.assignment()) == 2

    until("two partitions for each of two members", are_even)
    two.close()
    until("all partitions for the one that stays", lambda: poll(one, read) and len(one.assignment()) == 4)
    one.commit(offsets=[TopicPartition(topic, i, 1) for i in range(4)], asynchronous=False)
    one.close()
    produce([dict(topic=topic, value="second-%d" % i, partition=i) for i in range(4)])
    restarted, after = member(topic, **settings), set()
    until("what came after the restart", lambda: poll(restarted, after) == 4)
    restarted.close()
    expect("only what was not committed, not %s" % after, after == {b"second-%d" % i for i in range(4)})


def assigned_groups(topic):
    # The first version in which this feature is generally available.
    if libversion()[1] < 0x020C0000:
        raise Absent()
    groups(topic, **{"group.protocol": "consumer"})


def times(topic):
    create(topic, 1)
    for i in range(3):
        produce([dict(topic=topic, value="x", timestamp=FIRST_MS + 1000 * i)])
    # Do not join the group: old versions can hang if they are closed while joining (librdkafka issue 2615).
    consumer = Consumer(dict(consuming, **{"group.id": topic}))
    until("all brokers to know the topic", lambda: is_known(consumer, topic))
    (found,) = consumer.offsets_for_times([TopicPartition(topic, 0, FIRST_MS + 500)], timeout=20)
    expect("offset 1, not %s" % found, found.offset == 1)
    expect("begin and end", consumer.get_watermark_offsets(TopicPartition(topic, 0), timeout=20) == (0, 3))
    consumer.close()


def is_known(consumer, topic):
    """Retries the offset lookup, because old versions do not retry if a broker does not know a new topic yet."""
    try:
        consumer.offsets_for_times([TopicPartition(topic, 0, FIRST_MS)], timeout=20)
        return True
    except KafkaException as error:
        if error.args[0].code() != KafkaError._UNKNOWN_PARTITION:
            raise
        return False


def topic_admin(topic):
    create(topic, 2)
    resource = ConfigResource("topic", topic)
    settled(admin.alter_configs([ConfigResource("topic", topic, set_config={"retention.ms": "3600000"})]))

    def is_changed():
        return settled(admin.describe_configs([resource]))[0]["retention.ms"].value == "3600000"

    until("the changed configuration", is_changed)
    settled(admin.create_partitions([NewPartitions(topic, 5)]))

    def has_five():
        partitions = admin.list_topics(topic, timeout=10).topics[topic].partitions.values()
        return len(partitions) == 5 and all(p.leader > 0 for p in partitions)

    until("five partitions with leaders", has_five)
    settled(admin.delete_topics([topic]))
    until("it is gone", lambda: topic not in admin.list_topics(timeout=10).topics)


def group_admin(topic):
    create(topic, 1)
    produce([dict(topic=topic, value="x")])
    one = member(topic)
    until("a record", lambda: poll(one, set()) == 1)
    one.commit(offsets=[TopicPartition(topic, 0, 1)], asynchronous=False)
    if hasattr(admin, "describe_consumer_groups"):
        listed = admin.list_consumer_groups().result().valid
        expect("it is listed", topic in [group.group_id for group in listed])
        (described,) = settled(admin.describe_consumer_groups([topic]))
        expect("one member", len(described.members) == 1)
        one.close()
        settled(admin.delete_consumer_groups([topic]))
        expect("it is gone", topic not in [group.group_id for group in admin.list_consumer_groups().result().valid])
    elif hasattr(admin, "list_groups"):
        (described,) = admin.list_groups(topic, timeout=10)
        one.close()
        expect("one member", len(described.members) == 1)
    else:
        one.close()
        raise Absent()


def delete_records(topic):
    if not hasattr(admin, "delete_records"):
        raise Absent()
    create(topic, 1)
    for value in "abc":
        produce([dict(topic=topic, value=value)])
    (deleted,) = settled(admin.delete_records([TopicPartition(topic, 0, 2)]))
    expect("low watermark 2", deleted.low_watermark == 2)
    expect("the rest", read_all(topic, 1, 1)[0].value() == b"c")


def create(topic, partitions):
    settled(admin.create_topics([NewTopic(topic, partitions, 3)]))


def settled(futures):
    return [future.result(30) for future in futures.values()]


def produce(records, **settings):
    failures = []
    try:
        producer = Producer(dict(servers, **dict({"acks": "all", "linger.ms": 5}, **settings)))
    except KafkaException as error:
        raise Absent() if error.args[0].code() == KafkaError._INVALID_ARG else error
    for record in records:
        producer.produce(on_delivery=lambda error, _: error and failures.append(error), **record)
    left = producer.flush(30)
    expect("all acknowledged, not %d left, %s" % (left, failures[:1]), left == 0 and not failures)


def member(topic, **settings):
    consumer = Consumer(dict(consuming, **dict({"group.id": topic}, **settings)))
    consumer.subscribe([topic])
    return consumer


def poll(consumer, read):
    """Polls briefly, appends the value if there is one, and returns the number of values."""
    message = consumer.poll(0.1)
    if message is not None:
        if message.error():
            raise KafkaException(message.error())
        read.add(message.value())
    return len(read)


def read_all(topic, partitions, count):
    consumer, read = Consumer(dict(consuming, **{"group.id": topic})), []
    consumer.assign([TopicPartition(topic, i, 0) for i in range(partitions)])

    def has_all():
        message = consumer.poll(0.1)
        if message is not None:
            if message.error():
                raise KafkaException(message.error())
            read.append(message)
        return len(read) >= count

    until("%d records" % count, has_all)
    consumer.close()
    return read


try_features(
    {
        "records": round_trip,
        "idempotence": functools.partial(round_trip, **{"enable.idempotence": True}),
        "transactions": transactions,
        "headers": headers,
        "groups": groups,
        "assigned-groups": assigned_groups,
        "times": times,
        "topic-admin": topic_admin,
        "group-admin": group_admin,
        "delete-records": delete_records,
    },
    {codec: functools.partial(round_trip, **{"compression.codec": codec}) for codec in ("gzip", "snappy", "lz4", "zstd")},
)
sys.exit(0)
