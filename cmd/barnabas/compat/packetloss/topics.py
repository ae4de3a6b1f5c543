"""Topics that are deleted and created again: each keeps its records, and has no older ones.

A broker with stale metadata may legally serve the predecessor. So a generation is written only once
too few brokers are stale to acknowledge a record, and read only once none is.
"""
import itertools
import logging
import random
import threading
import time
import uuid
from functools import partial

from clients import ADMIN_TIMEOUTS, Position, Reader, Writer, logger, new_admin, try_create
from cluster import MIN_ISR, NO_TOPIC, NODES, topic_ids
from confluent_kafka import KafkaError, KafkaException
from confluent_kafka.admin import AdminClient
from tasks import Failure, spawn, wait_until

TOPICS = ("recreated-a", "recreated-b", "recreated-c")
MAJORITY = len(NODES) // 2 + 1
NO_TOPIC_BASE64 = "A" * 22


class RecreationLog(logging.Logger):
    """Takes a producer's log, and notes whether the producer has seen two generations of its topic.

    librdkafka then keeps the first one's leader epochs, so it may never find the new leaders, with
    Apache Kafka too (https://github.com/confluentinc/librdkafka/issues/4898).
    """

    has_changed_id = False

    def handle(self, record: logging.LogRecord) -> None:
        is_change = " changed id from " in record.getMessage() and NO_TOPIC_BASE64 not in record.getMessage()
        self.has_changed_id |= is_change
        if is_change or record.levelno > logging.DEBUG:
            logger.info("%s", record.getMessage())


class Generation:
    """A topic from its creation to its deletion. Faults may delay each step for any time."""

    def __init__(self, admin: AdminClient, topic: str, number: int, partitions: int) -> None:
        self.admin, self.topic, self.number, self.partitions = admin, topic, number, partitions
        self.id = NO_TOPIC
        self.step = "starting"
        self.sent: list[str] = []
        self.acknowledged: dict[str, Position] = {}

    def __str__(self) -> str:
        return f"generation {self.number} of {self.topic} (ID {self.id})"

    def begin(self, step: str) -> None:
        self.step = step
        logger.info("%s: %s", self, step)

    def create(self, earlier_ids: set[uuid.UUID]) -> None:
        self.begin("creating it")
        while not try_create(self.admin, self.topic, self.partitions):
            time.sleep(1)
        self.begin("waiting for its metadata")
        while True:
            ids = [i for i in topic_ids(self.topic) if i != NO_TOPIC and i not in earlier_ids]
            if ids and ids.count(ids[0]) > len(NODES) - MIN_ISR:
                self.id = ids[0]
                return
            time.sleep(1)

    def count_informed_brokers(self) -> int:
        """Returns how many brokers know the generation, and fails if it was deleted."""
        ids = topic_ids(self.topic)
        if len(ids) - ids.count(self.id) >= MAJORITY:
            raise Failure(f"{self} has disappeared before its deletion; the brokers have the IDs {ids}")
        return ids.count(self.id)

    def write(self, rng: random.Random) -> None:
        self.begin("writing")
        log = RecreationLog(self.topic)
        writer = Writer(self.topic, self.topic, {"message.timeout.ms": 0, "debug": "topic", "logger": log})
        for number in range(rng.randint(self.partitions, 40)):
            self.sent.append(f"{self.topic}/{self.number}/{number}")
            try:
                writer.send(number % self.partitions, self.sent[-1], self.acknowledged)
            except KafkaException as error:  # stale metadata may lack the partition
                logger.info("writing to %s: %s", self, error)
            time.sleep(rng.uniform(0, 0.3))
        while writer.producer.flush(2):
            if self.count_informed_brokers() == len(NODES) and log.has_changed_id and writer.producer.flush(30):
                logger.info("%s: abandoning a producer that has the predecessor's leader epochs", self)
                writer.producer.purge()

    def verify(self) -> None:
        self.begin("waiting until all brokers know it")
        while self.count_informed_brokers() < len(NODES):
            time.sleep(1)
        reader = Reader(self.topic, self.topic, self.partitions)
        while not all(value in reader.received for value in self.acknowledged):
            self.step = f"reading at the offsets {reader.ends}, with {len(reader.received)} of {len(self.sent)} records"
            values = reader.poll()
            for value in values:
                if value not in self.sent:
                    raise Failure(f"{self} has the foreign record {value!r} at {reader.received[value]}")
            reader.check_received({v: p for v, p in self.acknowledged.items() if reader.has_passed([p])})
            if not values:
                self.count_informed_brokers()
        reader.consumer.close()

    def delete(self) -> None:
        self.count_informed_brokers()
        self.begin("deleting it")
        while not self.try_delete():
            time.sleep(1)

    def try_delete(self) -> bool:
        try:
            self.admin.delete_topics([self.topic], **ADMIN_TIMEOUTS)[self.topic].result()
        except KafkaException as error:
            logger.info("deleting %s: %s", self, error)
            # An earlier attempt may have succeeded, or the response may rest on stale metadata.
            is_unknown = error.args[0].code() == KafkaError.UNKNOWN_TOPIC_OR_PART
            return is_unknown and topic_ids(self.topic).count(NO_TOPIC) >= MAJORITY
        return True


class RecreatedTopics:
    def __init__(self, seed: str, healed: threading.Event) -> None:
        self.seed, self.healed = seed, healed
        self.current: dict[str, Generation] = {}
        self.verified: list[int] = []  # the number of records of each generation

    def start(self) -> None:
        self.threads = [spawn(topic, partial(self.recreate, topic)) for topic in TOPICS]

    def recreate(self, topic: str) -> None:
        """Runs until it has verified a generation that began after the last fault."""
        rng, admin = random.Random(f"{self.seed} {topic}"), new_admin(topic)
        earlier_ids: set[uuid.UUID] = set()
        for number in itertools.count():
            began_after_faults = self.healed.is_set()
            generation = self.current[topic] = Generation(admin, topic, number, rng.randint(1, 3))
            generation.create(earlier_ids)
            earlier_ids.add(generation.id)
            generation.write(rng)
            self.healed.wait(rng.uniform(0, 15))  # for a failover, or a late request of the predecessor
            generation.verify()
            self.verified.append(len(generation.acknowledged))
            if began_after_faults and len(generation.acknowledged) == len(generation.sent):
                return
            self.healed.wait(rng.uniform(0, 10))  # so that a broker can be down during the deletion
            generation.delete()

    def finish(self) -> str:
        """Waits for the last generations, and returns the counts."""
        def running() -> list[str]:
            return [f"{self.current[t.name]}: {self.current[t.name].step}" for t in self.threads if t.is_alive()]

        wait_until(lambda: not running(), lambda: f"no new generation since the last fault: {running()}")
        return f"{len(self.verified)} generations with {sum(self.verified)} records"
