"""Starts the image through Testcontainers for Python. test/containers/testcontainers.ts describes its interface."""

import subprocess
import sys
import time

from testcontainers.kafka import KafkaContainer

image, *client = sys.argv[1:]

for name, container in [
    ("KafkaContainer", KafkaContainer(image)),
    ("KafkaContainer with KRaft", KafkaContainer(image).with_kraft()),
]:
    start = time.monotonic()
    with container:
        elapsed = time.monotonic() - start
        subprocess.run([*client, container.get_bootstrap_server()], check=True)
    print(f"{name}\t{round(elapsed * 1000)}", flush=True)
