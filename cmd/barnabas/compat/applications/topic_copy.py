"""Replays the last hour of a dead-letter topic into a live one, while `barnabas topic copy` is killed repeatedly.

Usage: BOOTSTRAP=HOST:PORT topic_copy.py BARNABAS
"""

import os
import subprocess
import sys
import time

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

CLIENT = {"bootstrap.servers": os.environ["BOOTSTRAP"]}
RECORDS, KEYS, SOURCE_PARTITIONS, TARGET_PARTITIONS, KILLS = 20000, 200, 3, 5, 4
Record = tuple[bytes, list[tuple[str, bytes]], int]  # the value, the headers and the timestamp


def command(*args: str) -> list[str]:
    return [sys.argv[1], *args, "-b", CLIENT["bootstrap.servers"]]


def run(*args: str) -> str:
    return subprocess.run(command(*args), check=True, text=True, stdout=subprocess.PIPE).stdout


def write_dead_letters() -> dict[bytes, list[Record]]:
    """Returns the committed records of the last hour, by key."""
    producer, now = Producer({**CLIENT, "transactional.id": "dead-letters"}), int(time.time() * 1000)
    producer.init_transactions()
    expected: dict[bytes, list[Record]] = {}
    for minutes_ago, count, commits in (90, 1000, True), (50, RECORDS // 2, True), (40, 1000, False), (30, RECORDS // 2, True):
        producer.begin_transaction()
        for i in range(count):
            key = b"key-%d" % (i % KEYS)
            record = os.urandom(1000), [("attempt", b"%d" % i)], now - minutes_ago * 60000 + i
            producer.produce("dead-letters", record[0], key, headers=[*record[1]], timestamp=record[2])
            if commits and minutes_ago < 60:
                expected.setdefault(key, []).append(record)
        assert producer.flush(60) == 0
        if commits:
            producer.commit_transaction()
        else:
            producer.abort_transaction()
    return expected


def read_orders() -> dict[bytes, list[Record]]:
    """Returns the copied records by key, including any uncommitted ones. Each key must be in one partition."""
    consumer = Consumer({**CLIENT, "group.id": "check", "enable.partition.eof": True, "isolation.level": "read_uncommitted"})
    consumer.assign([TopicPartition("orders", p, 0) for p in range(TARGET_PARTITIONS)])
    records: dict[bytes, list[Record]] = {}
    partitions, ended = {}, set()
    while len(ended) < TARGET_PARTITIONS:
        messages = consumer.consume(1000, 0.2)
        for m in messages:
            if error := m.error():
                assert error.code() == KafkaError._PARTITION_EOF, error
                ended.add(m.partition())
                continue
            assert partitions.setdefault(m.key(), m.partition()) == m.partition(), f"{m.key()} is in two partitions"
            if m.value() != b"live":
                records.setdefault(m.key(), []).append((m.value(), m.headers(), m.timestamp()[1]))
    consumer.close()
    return records


def main() -> None:
    run("topic", "create", "dead-letters", "-p", str(SOURCE_PARTITIONS))
    run("topic", "create", "orders", "-p", str(TARGET_PARTITIONS), "-c", "max.message.bytes=100000")
    expected, live, probe = write_dead_letters(), Producer(CLIENT), Consumer({**CLIENT, "group.id": "probe"})
    live_records = 0

    def write_live() -> int:
        """Writes each key once, and returns the number of copied records."""
        nonlocal live_records
        for key in expected:
            live.produce("orders", b"live", key)
        assert live.flush(60) == 0
        live_records += len(expected)
        return sum(probe.get_watermark_offsets(TopicPartition("orders", p), 30)[1] for p in range(TARGET_PARTITIONS)) - live_records

    replay = ("topic", "copy", "dead-letters", "orders", "--from", "-1h")
    run("quota", "set", "--client-id", "barnabas", "--produce", "200kB/s")  # so that the kills precede the end
    for _ in range(KILLS):
        before, process = write_live(), subprocess.Popen(command(*replay))
        while write_live() == before:
            assert process.poll() is None, "the copy has ended before it was killed"
            time.sleep(0.05)
        process.kill()
        process.wait()
        print("killed after", write_live(), "records")
    assert write_live() < RECORDS
    run("quota", "remove", "--client-id", "barnabas")
    for outcome in "copied", "already copied":
        assert run(*replay).startswith(f"{outcome} {RECORDS} records")
        assert read_orders() == expected
    run(*replay, "--id", "again")
    assert read_orders() == {key: 2 * records for key, records in expected.items()}
    print("each record was copied once, and once more on purpose")


main()
