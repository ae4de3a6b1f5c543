"""A producer or a group member with librdkafka. process.go describes its arguments and its lines."""

import functools
import os
import queue
import struct
import sys
import threading
import time
from typing import Any

from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition

TOPIC = "load"
HEADER = struct.Struct(">ii")


def say(event: str, number: int) -> None:
    os.write(1, f"{event} {number}\n".encode())


def produce(configs: dict[str, Any], records: int, size: int) -> None:
    producer = Producer(configs)

    def serve_callbacks() -> None:
        while True:
            producer.poll(1)

    def report(index: int, error: KafkaError | None, _message: Message) -> None:
        say("failed" if error else "acked", index)

    threading.Thread(target=serve_callbacks, daemon=True).start()
    for line in sys.stdin:
        index, partition = map(int, line.split())
        for left in reversed(range(records)):
            value = HEADER.pack(index, left).ljust(size, b"\0")
            callback = None if left else functools.partial(report, index)
            producer.produce(TOPIC, value, partition=partition, on_delivery=callback)


def consume(configs: dict[str, Any], seconds_per_send: float) -> None:
    commands: queue.Queue[str] = queue.Queue()

    def read_commands() -> None:
        for line in sys.stdin:
            commands.put(line)

    def report(event: str, _consumer: Consumer, partitions: list[TopicPartition]) -> None:
        for p in partitions:
            say(event, p.partition)

    threading.Thread(target=read_commands, daemon=True).start()
    on_assign, on_revoke = functools.partial(report, "assigned"), functools.partial(report, "revoked")
    while True:
        say("stopped", 0)
        commands.get()
        consumer = Consumer(configs)
        consumer.subscribe([TOPIC], on_assign=on_assign, on_revoke=on_revoke)
        while commands.empty():
            message = consumer.poll(0.1)
            if message is None or message.error():
                continue
            index, left = HEADER.unpack_from(message.value() or b"")
            if index >= 0 and left == 0:
                time.sleep(seconds_per_send)
                say("processed", index)
        commands.get()
        consumer.close()


def main() -> None:
    records, size, micros = map(int, sys.argv[2:5])
    configs = dict(pair.split("=", 1) for pair in sys.argv[5:])
    if sys.argv[1] == "produce":
        produce(configs, records, size)
    else:
        consume(configs, records * micros / 1e6)


if __name__ == "__main__":
    main()
