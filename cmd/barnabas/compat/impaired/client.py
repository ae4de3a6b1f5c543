"""The librdkafka producer and consumer of measure.py."""
import itertools
import sys
import time

from confluent_kafka import Consumer, KafkaError, Message, Producer


def report(verb: str, error: KafkaError | None, message: Message) -> None:
    if error is None:
        print(verb, int(message.value() or b""), flush=True)


servers, topic, group = sys.argv[1:]
producer = Producer({"bootstrap.servers": servers})
consumer = Consumer({"bootstrap.servers": servers, "group.id": group, "auto.offset.reset": "earliest"})
consumer.subscribe([topic])
for n in itertools.count():
    producer.produce(topic, str(n), on_delivery=lambda error, sent: report("wrote", error, sent))
    time.sleep(0.2)
    producer.poll(0)
    for message in consumer.consume(1000, 0):
        report("read", message.error(), message)
