"""Tests the features of one aiokafka version, 0.5 or later.

aio.py BOOTSTRAP PREFIX FEATURE... prints one JSON line per feature. The features are defined in ../features.ts.
"""
import asyncio
import functools
import os

import aiokafka
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from aiokafka.errors import KafkaError

from trying import Absent, bootstrap, expect, try_features

try:
    from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic
    from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType
except ImportError:
    # aiokafka has no admin client before 0.8, so use that of kafka-python, which it depends on.
    AIOKafkaAdminClient = None

FIRST_MS = 1700000000000
servers = {"bootstrap_servers": bootstrap}
loop = asyncio.new_event_loop()
asyncio.set_event_loop(loop)
# Up to 0.5, clients need an explicit event loop.
clients = dict(servers, loop=loop) if aiokafka.__version__.startswith("0.5") else servers


def sync(function):
    """Wraps a coroutine as a synchronous feature test."""
    return lambda topic, **settings: loop.run_until_complete(function(topic, **settings))


async def until_async(what, is_done):
    waited = 0
    while not await is_done():
        waited += 1
        expect("%s within 30 s" % what, waited < 300)
        await asyncio.sleep(0.1)


async def round_trip(topic, **settings):
    await create(topic, 3)
    values = [("%d:" % i + "jackdaw " * 50).encode() for i in range(100)]
    await produce(topic, [dict(key=b"k%d" % i, value=value) for i, value in enumerate(values)], **settings)
    read = sorted(record.value for record in await read_all(topic, len(values)))
    expect("100 records, each once", read == sorted(values))


async def transactions(topic):
    await create(topic, 1)
    older, newer = [AIOKafkaProducer(transactional_id=topic, **clients) for _ in range(2)]

    async def begin(producer, value, offset):
        await producer.begin_transaction()
        await producer.send_and_wait(topic, value)
        await producer.send_offsets_to_transaction({TopicPartition(topic, 0): offset}, topic)

    await older.start()
    await begin(older, b"aborted", 1)
    await older.abort_transaction()
    await begin(older, b"committed", 2)
    await older.commit_transaction()
    await begin(older, b"fenced", 3)
    await newer.start()
    try:
        await older.commit_transaction()
        is_fenced = False
    except KafkaError:
        is_fenced = True
    expect("a fence", is_fenced)
    await begin(newer, b"newer", 4)
    await newer.commit_transaction()
    await newer.stop()
    read = [record.value for record in await read_all(topic, 2, isolation_level="read_committed")]
    expect("what was committed, not %s" % read, read == [b"committed", b"newer"])
    group = AIOKafkaConsumer(group_id=topic, **clients)
    await group.start()

    async def is_committed():
        return await group.committed(TopicPartition(topic, 0)) == 4

    await until_async("the offset of the last commit", is_committed)
    await group.stop()


async def headers(topic):
    await create(topic, 1)
    sent = [("a", b"1"), ("a", b"2"), ("empty", b"")]
    first = dict(value=b"value", timestamp_ms=FIRST_MS, headers=sent)
    await produce(topic, [first, dict(key=b"key", value=None, timestamp_ms=FIRST_MS + 1)])
    first, second = await read_all(topic, 2)
    expect("the headers as sent, not %s" % (first.headers,), list(first.headers) == sent)
    expect("the timestamps as sent", [first.timestamp, second.timestamp] == [FIRST_MS, FIRST_MS + 1])
    expect("a tombstone", second.value is None)


async def groups(topic):
    await create(topic, 4)
    await produce(topic, [dict(value=b"first-%d" % i, partition=i) for i in range(4)])
    one, read = await member(topic), set()
    await until_async("the first member to read all", lambda: has_read(one, read, 4))
    two = await member(topic)

    async def are_even():
        await asyncio.gather(has_read(one, read, 4), has_read(two, set(), 4))
        return len(one.assignment()) == len(two.assignment()) == 2

    await until_async("two partitions for each of two members", are_even)
    await two.stop()

    async def has_all():
        await has_read(one, read, 4)
        return len(one.assignment()) == 4

    await until_async("all partitions for the one that stays", has_all)
    await one.commit({TopicPartition(topic, i): 1 for i in range(4)})
    await one.stop()
    await produce(topic, [dict(value=b"second-%d" % i, partition=i) for i in range(4)])
    restarted, after = await member(topic), set()
    await until_async("what came after the restart", lambda: has_read(restarted, after, 4))
    await restarted.stop()
    expect("only what was not committed, not %s" % after, after == {b"second-%d" % i for i in range(4)})


async def times(topic):
    await create(topic, 1)
    for i in range(3):
        await produce(topic, [dict(value=b"x", timestamp_ms=FIRST_MS + 1000 * i)])
    partition, consumer = TopicPartition(topic, 0), AIOKafkaConsumer(topic, **clients)
    await consumer.start()
    found = (await consumer.offsets_for_times({partition: FIRST_MS + 500}))[partition]
    expect("offset 1, not %s" % (found,), (found.offset, found.timestamp) == (1, FIRST_MS + 1000))
    first, last = await consumer.beginning_offsets([partition]), await consumer.end_offsets([partition])
    expect("begin and end", [first[partition], last[partition]] == [0, 3])
    await consumer.stop()


async def topic_admin(topic):
    await create(topic, 2)
    admin = await started_admin()
    await admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {"retention.ms": "3600000"})])

    async def is_changed():
        return "3600000" in str(await admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)]))

    await until_async("the changed configuration", is_changed)
    await admin.create_partitions({topic: NewPartitions(5)})

    async def has_five():
        (described,) = await admin.describe_topics([topic])
        return len(described["partitions"]) == 5

    await until_async("five partitions", has_five)
    await admin.delete_topics([topic])

    async def is_gone():
        return topic not in await admin.list_topics()

    await until_async("it is gone", is_gone)
    await admin.close()


async def group_admin(topic):
    admin = await started_admin()
    await create(topic, 1)
    await produce(topic, [dict(value=b"x")])
    one = await member(topic)
    await until_async("a record", lambda: has_read(one, set(), 1))
    expect("it is listed", topic in str(await admin.list_consumer_groups()))
    described = str(await admin.describe_consumer_groups([topic]))
    expect("its member, not %s" % described, "Stable" in described and "aiokafka" in described)
    await one.stop()
    await admin.close()
    if not hasattr(admin, "delete_consumer_groups"):
        raise Absent("no call that deletes one")


async def delete_records(topic):
    admin = await started_admin()
    if not hasattr(admin, "delete_records"):
        await admin.close()
        raise Absent()
    from aiokafka.admin import RecordsToDelete

    await create(topic, 1)
    for value in (b"a", b"b", b"c"):
        await produce(topic, [dict(value=value)])
    await admin.delete_records({TopicPartition(topic, 0): RecordsToDelete(before_offset=2)})
    await admin.close()
    expect("the rest", (await read_all(topic, 1))[0].value == b"c")


async def started_admin():
    if AIOKafkaAdminClient is None:
        raise Absent()
    admin = AIOKafkaAdminClient(**servers)
    await admin.start()
    return admin


async def create(topic, partitions):
    if AIOKafkaAdminClient is None:
        from kafka.admin import KafkaAdminClient as Admin, NewTopic as Topic

        admin = Admin(**servers)
        admin.create_topics([Topic(topic, partitions, 3)])
        admin.close()
        return
    admin = await started_admin()
    await admin.create_topics([NewTopic(topic, partitions, 3)])
    await admin.close()


async def produce(topic, records, **settings):
    try:
        producer = AIOKafkaProducer(acks="all", linger_ms=5, **dict(clients, **settings))
    except (TypeError, ValueError) as error:
        raise Absent() if settings else error
    await producer.start()
    await asyncio.gather(*[(await producer.send(topic, **record)) for record in records])
    await producer.stop()


async def member(topic):
    settings = dict(clients, group_id=topic, auto_offset_reset="earliest", enable_auto_commit=False)
    consumer = AIOKafkaConsumer(topic, heartbeat_interval_ms=300, metadata_max_age_ms=5000, **settings)
    await consumer.start()
    return consumer


async def has_read(consumer, read, count):
    for records in (await consumer.getmany(timeout_ms=200)).values():
        read.update(record.value for record in records)
    return len(read) == count


async def read_all(topic, count, **settings):
    consumer, read = AIOKafkaConsumer(topic, auto_offset_reset="earliest", **dict(clients, **settings)), []
    await consumer.start()

    async def has_all():
        for records in (await consumer.getmany(timeout_ms=200)).values():
            read.extend(records)
        return len(read) >= count

    await until_async("%d records" % count, has_all)
    await consumer.stop()
    return read


try_features(
    {
        "records": sync(round_trip),
        "idempotence": functools.partial(sync(round_trip), enable_idempotence=True),
        "transactions": sync(transactions),
        "headers": sync(headers),
        "groups": sync(groups),
        "times": sync(times),
        "topic-admin": sync(topic_admin),
        "group-admin": sync(group_admin),
        "delete-records": sync(delete_records),
    },
    {codec: functools.partial(sync(round_trip), compression_type=codec) for codec in ("gzip", "snappy", "lz4", "zstd")},
)
os._exit(0)
