"""Services that are not one-to-one between two topics, for barnabas chaos. See ./shapes.

Usage: shapes.py SHAPE correct|buggy
       shapes.py check-totals
"""

import json
import os
import socketserver
import sqlite3
import sys
import time
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

IS_BUGGY = sys.argv[-1] == "buggy"
BOOTSTRAP = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
STATE = Path(os.environ["BARNABAS_STATE_DIR"])

Output = tuple[str, bytes | None, bytes | None]  # topic, key and value


def subscribe() -> Consumer:
    """Returns a consumer of the orders."""
    consumer = Consumer({**BOOTSTRAP, "group.id": "shop", "enable.auto.commit": False, "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    return consumer


def batches(consumer: Consumer) -> Iterator[list[Message]]:
    """Yields orders forever."""
    while True:
        if orders := [order for order in consumer.consume(500, 0.05) if order.error() is None]:
            yield orders


def next_offsets(orders: list[Message]) -> list[TopicPartition]:
    """Returns the offsets to commit once the orders are processed."""
    last = {order.partition() or 0: order.offset() or 0 for order in orders}
    return [TopicPartition("orders", partition, offset + 1) for partition, offset in last.items()]


def commit(consumer: Consumer, orders: list[Message]) -> None:
    """Commits offsets. If that fails, the orders may be processed again."""
    try:
        consumer.commit(offsets=next_offsets(orders), asynchronous=False)
    except KafkaException as e:
        print(e, file=sys.stderr)


def exit_on_error(error: KafkaError | None, _: Message) -> None:
    """Ends the process if an output was not written."""
    if error is not None:
        print(error, flush=True)
        os._exit(1)


def send(producer: Producer, outputs: list[Output]) -> None:
    """Returns once all outputs are acknowledged."""
    for topic, key, value in outputs:
        producer.produce(topic, value, key, on_delivery=exit_on_error)
    producer.flush()


def route(topics: Callable[[Message], list[str]], late_topic: str) -> None:
    """Copies each order to its topics. The bug is to write one of them after the commit."""
    consumer, producer = subscribe(), Producer(BOOTSTRAP)
    for orders in batches(consumer):
        outputs = [(topic, order.key(), order.value()) for order in orders for topic in topics(order)]
        late = [output for output in outputs if IS_BUGGY and output[0] == late_topic]
        send(producer, [output for output in outputs if output not in late])
        commit(consumer, orders)
        send(producer, late)


def is_even(order: Message) -> bool:
    """Selects half of the generated orders."""
    return int(json.loads(order.value() or b"")["number"]) % 2 == 0


def failed_sends() -> None:
    """Copies the orders. The bug is to ignore the delivery reports."""
    consumer, producer = subscribe(), Producer(BOOTSTRAP)
    for orders in batches(consumer):
        for order in orders:
            producer.produce("invoices", order.value(), order.key(), on_delivery=None if IS_BUGGY else exit_on_error)
        producer.flush()
        commit(consumer, orders)


def sink() -> None:
    """Stores the orders in a table. The bug is a missing unique index."""
    consumer, db = subscribe(), sqlite3.connect(STATE / "db", timeout=60)
    db.execute(f"create table if not exists ledger (id {'' if IS_BUGGY else 'unique'})")
    for orders in batches(consumer):
        with db:
            db.executemany("insert or ignore into ledger values (?)", [(order.key(),) for order in orders])
        commit(consumer, orders)


def outbox() -> None:
    """Relays the rows of a table. The bug is to delete them before they are sent."""
    producer, db = Producer(BOOTSTRAP), sqlite3.connect(STATE / "db", timeout=60)
    while True:
        rows = db.execute("select id from outbox").fetchall()
        outputs: list[Output] = [("invoices", row[0].encode(), b"{}") for row in rows]
        if not IS_BUGGY:
            send(producer, outputs)
        with db:
            db.executemany("delete from outbox where id = ?", rows)
        if IS_BUGGY:
            send(producer, outputs)
        time.sleep(0.05)


def http_api() -> None:
    """Produces the body of each request. The bug is to respond first."""
    producer = Producer(BOOTSTRAP)

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            producer.produce("invoices", body, on_delivery=exit_on_error)
            producer.flush(0 if IS_BUGGY else -1)
            self.send_response_only(202)
            self.end_headers()

    (STATE / "socket").unlink(missing_ok=True)
    socketserver.UnixStreamServer(str(STATE / "socket"), Handler).serve_forever()


def totals() -> None:
    """Writes the size of each batch. The bug is to commit the offsets outside the transaction."""
    producer = Producer({**BOOTSTRAP, "transactional.id": os.environ["BARNABAS_INSTANCE"]})
    producer.init_transactions()
    consumer = subscribe()
    for orders in batches(consumer):  # any error ends the process, and its successor aborts the transaction
        producer.begin_transaction()
        producer.produce("totals", str(len(orders)))
        if not IS_BUGGY:
            producer.send_offsets_to_transaction(next_offsets(orders), consumer.consumer_group_metadata())
        producer.commit_transaction()
        if IS_BUGGY:
            commit(consumer, orders)


def check_totals() -> None:
    """Is the --check of totals."""
    want = len(Path(os.environ["BARNABAS_INPUTS"]).read_text().splitlines())
    got = sum(int(json.loads(line)["value"]) for line in Path(os.environ["BARNABAS_OUTPUTS"]).read_text().splitlines())
    if got != want:
        sys.exit(f"sum of the totals: got {got}, want {want}")


SHAPES: dict[str, Callable[[], None]] = {
    "filter": lambda: route(lambda order: ["invoices"] if is_even(order) else [], "invoices"),
    "fan-out": lambda: route(lambda _: ["invoices", "parcels", "parcels"], "parcels"),
    "dead-letters": lambda: route(lambda order: ["invoices" if is_even(order) else "dead"], "dead"),
    "avro": lambda: route(lambda _: ["invoices"], "invoices"),
    "failed-sends": failed_sends,
    "sink": sink,
    "redeliveries": sink,
    "outbox": outbox,
    "http": http_api,
    "totals": totals,
    "check-totals": check_totals,
}
SHAPES[sys.argv[1]]()
