"""Writes an invoice for each order, correctly or with a classic bug, for barnabas chaos.

Usage: service.py at-least-once | commit-before-produce | non-idempotent
       service.py exactly-once | offsets-outside-transaction | read-uncommitted | no-generation
"""

import os
import sys
from collections.abc import Callable
from typing import TypeVar

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

T = TypeVar("T")

MODE = sys.argv[1]
BOOTSTRAP = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}

consumer = Consumer({
    **BOOTSTRAP,
    "group.id": "billing",
    "enable.auto.commit": False,
    "auto.offset.reset": "earliest",
    "isolation.level": "read_uncommitted" if MODE == "read-uncommitted" else "read_committed",
})
UNJOINED_GROUP = consumer.consumer_group_metadata()  # has neither a member ID nor a generation


def retry(step: Callable[[], T]) -> T:
    """Runs a step until it succeeds, or fails with an error that a retry cannot fix."""
    while True:
        try:
            return step()
        except KafkaException as e:
            if not e.args[0].retriable():
                raise


def next_offsets(orders: list[Message]) -> list[TopicPartition]:
    """Returns the offsets to commit once the orders are processed."""
    last = {order.partition() or 0: order.offset() or 0 for order in orders}
    return [TopicPartition("orders", partition, offset + 1) for partition, offset in last.items()]


def next_orders() -> list[Message]:
    """Waits for orders. An error ends the process, because the client does not recover from a failed OffsetFetch."""
    while True:
        if orders := consumer.consume(500, 0.05):
            for order in orders:
                exit_on_error(order.error(), order)
            return orders


def commit(orders: list[Message]) -> None:
    """Commits offsets. If that fails, the next owners of the partitions may process the orders again."""
    try:
        consumer.commit(offsets=next_offsets(orders), asynchronous=False)
    except KafkaException as e:
        print(e, file=sys.stderr)


def exit_on_error(error: KafkaError | None, _: Message) -> None:
    """Ends the process after an error, so that the current orders are not committed."""
    if error is not None:
        sys.exit(str(error))


def run_without_transactions() -> None:
    """Processes one batch at a time."""
    # If a new producer's first batch is rejected, the broker stores a pipelined one before it.
    producer = Producer({**BOOTSTRAP, "enable.idempotence": MODE != "non-idempotent", "max.in.flight": 1})
    while True:
        orders = next_orders()
        if MODE == "commit-before-produce":
            commit(orders)
        for order in orders:
            producer.produce("invoices", order.value(), order.key(), on_delivery=exit_on_error)
        producer.flush()
        if MODE != "commit-before-produce":
            commit(orders)


def rewind() -> None:
    """Returns to the committed offsets."""
    for partition in consumer.committed(consumer.assignment()):
        if partition.offset < 0:
            partition.offset = OFFSET_BEGINNING
        consumer.seek(partition)


def run_with_transactions() -> None:
    """Processes one batch in each transaction. A fatal error ends the process."""
    # send_offsets_to_transaction can hang until a connection closes; see docs/CHAOS.md.
    producer = Producer({
        **BOOTSTRAP, "transactional.id": os.environ["BARNABAS_INSTANCE"], "connections.max.idle.ms": 20_000,
    })
    retry(producer.init_transactions)
    while True:
        orders = next_orders()
        try:
            transact(producer, orders)
        except KafkaException as e:
            if not e.args[0].txn_requires_abort():
                raise
            retry(producer.abort_transaction)
            rewind()


def transact(producer: Producer, orders: list[Message]) -> None:
    """Writes the invoices and the offsets."""
    producer.begin_transaction()
    for order in orders:
        producer.produce("invoices", order.value(), order.key())
    if MODE != "offsets-outside-transaction":
        group = UNJOINED_GROUP if MODE == "no-generation" else consumer.consumer_group_metadata()
        retry(lambda: producer.send_offsets_to_transaction(next_offsets(orders), group))
    retry(producer.commit_transaction)
    if MODE == "offsets-outside-transaction":
        commit(orders)


consumer.subscribe(["orders"])
if MODE in ("at-least-once", "commit-before-produce", "non-idempotent"):
    run_without_transactions()
elif MODE in ("exactly-once", "offsets-outside-transaction", "read-uncommitted", "no-generation"):
    run_with_transactions()
else:
    sys.exit(__doc__)
