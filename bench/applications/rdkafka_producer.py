"""The producer of Applications.java with librdkafka and its defaults. It has the same output, and the first two arguments."""
import functools
import itertools
import os
import random
import sys
import time

import confluent_kafka

INTERVAL_MS = 200


def report(number: int, due_ms: int, partition: int, error: object, _message: object) -> None:
    if error:
        sys.exit(str(error))
    # The other clients share this file, so a line must be one write.
    os.write(1, f"librdkafka {number} {due_ms} {round(time.time() * 1000) - due_ms} {partition}\n".encode())


def produce(bootstrap: str, topic: str) -> None:
    producer, chance = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "log_level": 0}), random.Random(3)
    partitions = len(producer.list_topics(topic).topics[topic].partitions)
    begun_ms = (round(time.time() * 1000) // INTERVAL_MS + 1) * INTERVAL_MS
    for number in itertools.count():
        due_ms, partition = begun_ms + number * INTERVAL_MS, chance.randrange(partitions)
        while (left_s := due_ms / 1000 - time.time()) > 0:
            producer.poll(left_s + 0.001)
        producer.produce(topic, b"", partition=partition, on_delivery=functools.partial(report, number, due_ms, partition))


if __name__ == "__main__":
    produce(sys.argv[1], sys.argv[2])
