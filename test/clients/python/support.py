"""Shared code for the Python suites: the cluster address, unique topic and group names, and waiting for conditions.

BOOTSTRAP and the command line of `jackdaw dev` come from run.sh. Tests never sleep for a fixed time: `wait_until`
polls a condition and names it on timeout.
"""
import itertools
import os
import subprocess
import time

from confluent_kafka.admin import AdminClient

bootstrap = os.environ["BOOTSTRAP"]
patience_s = 90
_numbers = itertools.count()


def fresh(name):
    """Returns a name that is unique across tests and runs."""
    return "%s-%x-%d" % (name, int(time.time() * 1000), next(_numbers))


def wait_until(what, condition):
    """Polls until the condition returns a truthy value, and returns that value."""
    deadline = time.monotonic() + patience_s
    while time.monotonic() < deadline:
        result = condition()
        if result:
            return result
        time.sleep(0.02)
    raise AssertionError("waited %d s for %s" % (patience_s, what))


def wait_until_known(topic, partitions):
    """Waits until every broker knows the partition leaders. As in Kafka, metadata propagates after CreateTopics returns."""
    for server in bootstrap.split(","):

        def is_known():
            # A new client knows only its bootstrap broker, so this broker handles the request.
            client = AdminClient({"bootstrap.servers": server})
            known = client.list_topics(topic, timeout=10).topics[topic].partitions.values()
            return len(known) == partitions and all(p.leader > 0 and p.error is None for p in known)

        wait_until("%s to know %s" % (server, topic), is_known)


def dev(*arguments):
    """Runs a `jackdaw dev` command, such as `kill 2`, on the cluster that run.sh started."""
    command = [os.environ["NODE"], os.environ["JACKDAW"], "dev", *arguments, "--data-dir", os.environ["DATA_DIR"]]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


# Config for a topic that is compacted as early as possible. A segment holds two batches.
compacted = {
    "cleanup.policy": "compact",
    "min.cleanable.dirty.ratio": "0",
    "index.interval.bytes": "0",
    "segment.index.bytes": "16",
}
