"""Services of many shapes, for barnabas chaos. See cases.py.

Usage: shapes.py SHAPE correct|buggy
       shapes.py check-totals
"""

import json
import os
import socketserver
import sys
import threading
import uuid
from collections.abc import Callable, Iterator
from functools import partial
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

IS_BUGGY = sys.argv[-1] == "buggy"
BOOTSTRAP = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
STATE = Path(os.environ["BARNABAS_STATE_DIR"])

Output = tuple[str, bytes | None, bytes | None]  # topic, key and value


def subscribe(auto_commit: bool = False, topic: str = "orders") -> Consumer:
    """Returns a consumer of the orders."""
    configs = {"group.id": topic, "enable.auto.commit": auto_commit, "auto.offset.reset": "earliest"}
    consumer = Consumer({**BOOTSTRAP, **configs, "enable.auto.offset.store": IS_BUGGY})
    consumer.subscribe([topic])
    return consumer


def batches(consumer: Consumer) -> Iterator[list[Message]]:
    """Yields orders. An error ends the process, because the client does not recover from a failed OffsetFetch."""
    while True:
        if orders := consumer.consume(500, 0.05):
            if errors := [order.error() for order in orders if order.error() is not None]:
                print(errors, file=sys.stderr)
                os._exit(1)  # also from a thread
            yield orders


def next_offsets(orders: list[Message]) -> list[TopicPartition]:
    """Returns the offsets to commit once the orders are processed."""
    last = {order.partition() or 0: order.offset() or 0 for order in orders}
    return [TopicPartition(orders[0].topic() or "", partition, offset + 1) for partition, offset in last.items()]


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


def route(topics: Callable[[Message], list[str]], late_topic: str, source: str = "orders") -> None:
    """Copies each order to its topics. The bug is to write one of them after the commit."""
    consumer, producer = subscribe(topic=source), Producer(BOOTSTRAP)
    for orders in batches(consumer):
        outputs = [(topic, order.key(), order.value()) for order in orders for topic in topics(order)]
        late = [output for output in outputs if IS_BUGGY and output[0] == late_topic]
        send(producer, [output for output in outputs if output not in late])
        commit(consumer, orders)
        send(producer, late)


def is_even(order: Message) -> bool:
    """Selects half of the generated orders."""
    return int(json.loads(order.value() or b"")["number"]) % 2 == 0


def retry_topic() -> None:
    """Passes half of the orders through a second topic. The bug is in the consumer of that topic."""
    threading.Thread(target=route, args=(lambda _: ["invoices"], "invoices", "retry"), daemon=True).start()
    route(lambda order: ["invoices" if is_even(order) else "retry"], "")


def failed_sends() -> None:
    """Copies the orders. The bug is to ignore the delivery reports."""
    consumer, producer = subscribe(), Producer(BOOTSTRAP)
    for orders in batches(consumer):
        for order in orders:
            producer.produce("invoices", order.value(), order.key(), on_delivery=None if IS_BUGGY else exit_on_error)
        producer.flush()
        commit(consumer, orders)


def weak_acks() -> None:
    """Copies the orders. The bug is to wait only for the leader."""
    consumer, producer = subscribe(), Producer({**BOOTSTRAP, "acks": 1 if IS_BUGGY else "all"})
    for orders in batches(consumer):
        send(producer, [("invoices", order.key(), order.value()) for order in orders])
        commit(consumer, orders)


def auto_commit() -> None:
    """Copies the orders. The bug is the client's default, which commits whatever it has returned."""
    consumer, producer = subscribe(auto_commit=True), Producer(BOOTSTRAP)
    for orders in batches(consumer):
        send(producer, [("invoices", order.key(), order.value()) for order in orders])
        if not IS_BUGGY:
            consumer.store_offsets(offsets=next_offsets(orders))


def worker_pool() -> None:
    """Sends the orders concurrently. The bug is to commit each one as soon as its own send is acknowledged."""
    consumer, producer = subscribe(), Producer(BOOTSTRAP)

    def finish(order: Message, error: KafkaError | None, invoice: Message) -> None:
        exit_on_error(error, invoice)
        if IS_BUGGY:
            consumer.commit(offsets=next_offsets([order]))

    for orders in batches(consumer):
        for order in orders:
            producer.produce("invoices", order.value(), order.key(), on_delivery=partial(finish, order))
        producer.flush()
        commit(consumer, orders)


def stored_offsets() -> None:
    """Stores each order with its offset, and resumes from there. The bug is to accept an offset twice."""
    import psycopg

    db = psycopg.connect(autocommit=True)

    def seek(consumer: Consumer, partitions: list[TopicPartition]) -> None:
        stored: dict[int, int] = dict(db.execute("select part, max(position) + 1 from ledger group by part"))
        consumer.assign([TopicPartition(p.topic, p.partition, stored.get(p.partition, 0)) for p in partitions])

    consumer = subscribe()
    consumer.subscribe(["orders"], on_assign=seek)
    for orders in batches(consumer):
        for order in orders:
            position = (order.partition(), order.offset())
            entry = str(uuid.uuid4() if IS_BUGGY else position)
            db.execute("insert into ledger values (%s, %s, %s, %s) on conflict do nothing",
                       (entry, (order.key() or b"").decode(), *position))


def sink(buggy_key: Callable[[Message], str]) -> None:
    """Stores the orders in PostgreSQL. The bug is a primary key other than the order's ID."""
    import psycopg  # takes long, and the other services restart often

    consumer, db = subscribe(), psycopg.connect(autocommit=True)
    for orders in batches(consumer):
        for order in orders:
            order_id = (order.key() or b"").decode()
            key = buggy_key(order) if IS_BUGGY else order_id
            db.execute("insert into ledger values (%s, %s) on conflict do nothing", (key, order_id))
        commit(consumer, orders)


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
    # send_offsets_to_transaction can hang until a connection closes; see docs/CHAOS.md.
    producer = Producer({
        **BOOTSTRAP, "transactional.id": os.environ["BARNABAS_INSTANCE"], "connections.max.idle.ms": 20_000,
    })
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
    "retry-topic": retry_topic,
    "failed-sends": failed_sends,
    "weak-acks": weak_acks,
    "auto-commit": auto_commit,
    "worker-pool": worker_pool,
    "stored-offsets": stored_offsets,
    "sink": lambda: sink(lambda _: str(uuid.uuid4())),
    "redeliveries": lambda: sink(lambda order: f"{order.partition()}-{order.offset()}"),
    "http": http_api,
    "totals": totals,
    "check-totals": check_totals,
}
SHAPES[sys.argv[1]]()
