"""librdkafka's transactions: a committed one is whole, and an aborted one is invisible.

librdkafka keeps its producer epoch between transactions, so a late marker of one transaction fits
the next. The load makes such a marker visible: each ID alternates between commit and abort, always
writes the same partitions, and keeps its transactions open for seconds. It uses few partitions, so
that a failed link blocks only some IDs.
"""
import itertools
import random
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

from clients import Position, Reader, Writer, logger, new_admin, try_create
from cluster import NODES
from confluent_kafka import KafkaException
from tasks import Failure, spawn, wait_until

TOPIC = "transfers"
PARTITIONS = len(NODES)
TRANSACTIONAL_IDS = 32
CALL_SECONDS = 30


@dataclass
class Transaction:
    name: str
    values: list[str] = field(default_factory=list)
    acknowledged: dict[str, Position] = field(default_factory=dict)
    is_commit_requested: bool = False
    is_committed: bool = False  # the commit was confirmed


def retry(call: Callable[[float], object]) -> None:
    """Repeats a call of the transactional API while librdkafka allows that."""
    while True:
        try:
            call(CALL_SECONDS)
            return
        except KafkaException as error:
            if not error.args[0].retriable():
                raise
            time.sleep(1)


class Transactions:
    def __init__(self, seed: str, healed: threading.Event) -> None:
        self.seed, self.healed = seed, healed
        self.all: list[Transaction] = []
        self.by_value: dict[str, Transaction] = {}
        self.ends: dict[str, Position] = {}  # records that follow all transactions
        self.aborts: list[str] = []
        self.has_ended = threading.Event()

    def start(self) -> None:
        admin = new_admin(TOPIC)
        wait_until(lambda: try_create(admin, TOPIC, PARTITIONS), lambda: f"{TOPIC} was not created")
        ids = [f"{TOPIC}-{n}" for n in range(TRANSACTIONAL_IDS)]
        self.producers = [spawn(name, partial(self.produce, name)) for name in ids]
        self.follower = spawn("read_committed consumer", self.follow)

    def produce(self, transactional_id: str) -> None:
        """Runs transactions until one has committed and one has aborted after the last fault."""
        rng = random.Random(f"{self.seed} {transactional_id}")
        partitions = rng.sample(range(PARTITIONS), rng.randint(2, 3))
        writer, outcomes_after_faults = None, set()
        for number in itertools.count():
            commits, began_after_faults = number % 2 == 0, self.healed.is_set()
            transaction = Transaction(f"{transactional_id}/{number}")
            self.all.append(transaction)
            try:
                if not writer:
                    writer = Writer(transactional_id, TOPIC, {"transactional.id": transactional_id})
                    retry(writer.producer.init_transactions)
                self.transact(rng, writer, partitions, transaction, commits)
            except KafkaException as error:
                # An outage can exceed the transaction's timeout. The next producer ends it.
                logger.info("%s has failed: %s", transaction.name, error)
                writer = None
                time.sleep(1)
                continue
            if began_after_faults:
                outcomes_after_faults.add(commits)
            if len(outcomes_after_faults) == 2:
                return

    def transact(
        self, rng: random.Random, writer: Writer, partitions: list[int], transaction: Transaction, commits: bool,
    ) -> None:
        writer.producer.begin_transaction()
        for step in (partitions, [rng.choice(partitions)]):
            for partition in step:
                value = f"{transaction.name}/{len(transaction.values)}"
                transaction.values.append(value)
                self.by_value[value] = transaction
                writer.send(partition, value, transaction.acknowledged)
            time.sleep(rng.uniform(0.2, 5))
        writer.producer.flush()  # the transaction's timeout limits it
        logger.info("%s: %s %s", transaction.name, "committing" if commits else "aborting", transaction.acknowledged)
        if commits:
            transaction.is_commit_requested = True
            retry(writer.producer.commit_transaction)
            transaction.is_committed = True
        else:
            retry(writer.producer.abort_transaction)
            self.aborts.append(transaction.name)
        logger.info("%s: ended", transaction.name)

    def poll(self, reader: Reader) -> None:
        for value in reader.poll():
            transaction = self.by_value.get(value)
            if not transaction and not value.startswith("end/"):
                raise Failure(f"{value!r} at {reader.received[value]} was never written")
            if transaction and not transaction.is_commit_requested:
                raise Failure(f"aborted read: got {value!r} at {reader.received[value]}, "
                              "although the commit of its transaction was never requested")

    def follow(self) -> None:
        """Checks the transactions while they run, to end the run soon after a violation."""
        reader, checked = Reader("follower", TOPIC, PARTITIONS), set()
        while not self.has_ended.is_set() or not self.has_read_ends(reader):
            self.poll(reader)
            for t in list(self.all):
                if t.is_committed and t.name not in checked and reader.has_passed(t.acknowledged.values()):
                    reader.check_received(t.acknowledged)
                    checked.add(t.name)
        self.check_atomic(reader)

    def has_read_ends(self, reader: Reader) -> bool:
        return all(value in reader.received for value in self.ends)

    def check_atomic(self, reader: Reader) -> None:
        """Checks all transactions, including those whose commit has an unknown outcome."""
        for t in self.all:
            missing = [value for value in t.values if value not in reader.received]
            if missing and (t.is_committed or missing != t.values):
                raise Failure(f"torn transaction: {t.name} lacks {missing} of its {len(t.values)} records")
            if t.is_committed:
                reader.check_received(t.acknowledged)
        reader.consumer.close()

    def finish(self) -> str:
        """Waits for the producers, reads the topic again, and returns the counts."""
        def running() -> list[str]:
            return [thread.name for thread in self.producers if thread.is_alive()]

        wait_until(lambda: not running(), lambda: f"no commit and abort since the last fault: {running()}")
        writer = Writer("end", TOPIC, {})
        for partition in range(PARTITIONS):
            writer.send(partition, f"end/{partition}", self.ends)
        writer.producer.flush()  # message.timeout.ms limits it
        if len(self.ends) < PARTITIONS:
            raise Failure(f"{TOPIC} has acknowledged only these end records: {self.ends}")
        self.has_ended.set()
        reader = Reader("final", TOPIC, PARTITIONS)

        def has_read_all() -> bool:
            self.poll(reader)
            return self.has_read_ends(reader)

        wait_until(has_read_all, lambda: f"read_committed is at the offsets {reader.ends} of {TOPIC}, want {self.ends}")
        self.check_atomic(reader)
        wait_until(lambda: not self.follower.is_alive(), lambda: f"the first consumer of {TOPIC} is stuck")
        commits = sum(t.is_committed for t in self.all)
        return f"{commits} committed, {len(self.aborts)} aborted, {len(self.all) - commits - len(self.aborts)} failed"
