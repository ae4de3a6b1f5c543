"""Copies numbers to another topic and commits their offsets in the same transaction, until killed.

Usage: transaction_loop.py INPUT OUTPUT
"""
import os
import sys

from confluent_kafka import Consumer, KafkaException, Producer

source, target = sys.argv[1:]
bootstrap = {"bootstrap.servers": os.environ["BOOTSTRAP"]}
consumer = Consumer({**bootstrap, "group.id": target, "enable.auto.commit": False, "auto.offset.reset": "earliest",
                     "isolation.level": "read_committed", "session.timeout.ms": 6000})
producer = Producer({**bootstrap, "transactional.id": target, "transaction.timeout.ms": 20000})


def again(step):
    """Runs a step, and retries while the broker is down."""
    while True:
        try:
            return step()
        except KafkaException as e:
            if not e.args[0].retriable():
                raise


def back():
    """Rewinds to the committed offsets."""
    for p in consumer.committed(consumer.assignment(), 30):
        p.offset = max(p.offset, 0)
        consumer.seek(p)


again(lambda: producer.init_transactions(30))
consumer.subscribe([source])
while True:
    records = [m for m in consumer.consume(500, 0.1) if not m.error()]
    if not records:
        continue
    producer.begin_transaction()
    try:
        for m in records:
            producer.produce(target, m.value())
        again(lambda: producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata(), 30))
        again(lambda: producer.commit_transaction(30))
    except KafkaException as e:
        print(e, file=sys.stderr, flush=True)
        if not e.args[0].txn_requires_abort():
            raise
        again(lambda: producer.abort_transaction(30))
        again(back)
