"""librdkafka clients, and the check that acknowledged records stay at their offsets."""
import logging
from collections.abc import Iterable
from typing import Any, NamedTuple

from cluster import REPLICAS, SERVERS
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic
from tasks import Failure

# The client waits for longer than a broker forwards a request. If it gave up first, a request could
# legally take effect after its retry through another broker.
ADMIN_TIMEOUTS: dict[str, Any] = {"operation_timeout": 10, "request_timeout": 240}

logger = logging.getLogger("librdkafka")


class Position(NamedTuple):
    partition: int
    offset: int

    def __str__(self) -> str:
        return f"partition {self.partition}, offset {self.offset}"


def client_config(name: str) -> dict[str, Any]:
    return {"bootstrap.servers": SERVERS, "client.id": name, "logger": logger, "enable.metrics.push": False}


def new_admin(name: str) -> AdminClient:
    return AdminClient({**client_config(name), "socket.timeout.ms": 300_000})


def position_of(message: Message) -> Position:
    partition, offset = message.partition(), message.offset()
    return Position(-1 if partition is None else partition, -1 if offset is None else offset)


def try_create(admin: AdminClient, topic: str, partitions: int) -> bool:
    """Reports whether the topic exists after one attempt to create it."""
    try:
        admin.create_topics([NewTopic(topic, partitions, REPLICAS)], **ADMIN_TIMEOUTS)[topic].result()
    except KafkaException as error:
        logger.info("creating %s: %s", topic, error)
        return bool(error.args[0].code() == KafkaError.TOPIC_ALREADY_EXISTS)
    return True


class Writer:
    """An idempotent producer of one topic, whose records have unique values."""

    def __init__(self, name: str, topic: str, config: dict[str, Any]) -> None:
        self.topic = topic
        self.producer = Producer({**client_config(name), "enable.idempotence": True, **config})

    def send(self, partition: int, value: str, acknowledged: dict[str, Position]) -> None:
        """Sends a record. A later poll or flush adds it to acknowledged, if it was."""
        def on_delivery(error: KafkaError | None, message: Message) -> None:
            if error:
                logger.info("writing %s to %s: %s", value, self.topic, error)
            else:
                acknowledged[value] = position_of(message)

        self.producer.produce(self.topic, value.encode(), partition=partition, on_delivery=on_delivery)
        self.producer.poll(0)


class Reader:
    """A read_committed consumer of a whole topic, which keeps what it has received."""

    def __init__(self, name: str, topic: str, partitions: int) -> None:
        self.topic = topic
        self.received: dict[str, Position] = {}
        self.ends = [0] * partitions  # the offset after the last record that was received
        self.consumer = Consumer({
            **client_config(name), "group.id": name, "enable.auto.commit": False,
            "isolation.level": "read_committed", "auto.offset.reset": "earliest",
        })
        self.consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for p in range(partitions)])

    def poll(self) -> list[str]:
        """Returns the values that arrive within a second."""
        values = []
        for message in self.consumer.consume(10_000, 1):
            if message.error():
                logger.info("reading %s: %s", self.topic, message.error())
                continue
            value, position = (message.value() or b"").decode(errors="replace"), position_of(message)
            if self.received.setdefault(value, position) != position:
                raise Failure(f"{self.topic} has {value!r} twice: at {self.received[value]}, and at {position}")
            self.ends[position.partition] = max(self.ends[position.partition], position.offset + 1)
            values.append(value)
        return values

    def has_passed(self, positions: Iterable[Position]) -> bool:
        return all(0 <= p.offset < self.ends[p.partition] for p in positions)

    def check_received(self, acknowledged: dict[str, Position]) -> None:
        """Fails unless the records, which the reader has passed, were at their offsets."""
        for value, position in acknowledged.items():
            found = self.received.get(value)
            # The response to a retry of a batch that was already written may lack its offset.
            if found is None or position.offset >= 0 and found != position:
                raise Failure(f"{self.topic} lacks {value!r}, which was acknowledged at {position}; "
                              f"read_committed got it {f'at {found}' if found else 'nowhere'}")
