"""Runs a service through one scenario on the Apache Kafka cluster of the script confirm.

Usage: confirm.py DIRECTORY PORT SCENARIO PROGRAM...

The exit code is 0 if the service loses, duplicates or stalls as the scenario predicts.
"""

import json
import os
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from confluent_kafka import Consumer, ElectionType, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

WORK, PORT, SCENARIO, PROGRAM = Path(sys.argv[1]), sys.argv[2], sys.argv[3], sys.argv[4:]
ADDRESS = f"127.0.0.1:{PORT}"
CONFIGS: dict[str, str | int | float | bool] = {"bootstrap.servers": ADDRESS, "log_level": 0}
TIMEOUT = 240  # seconds; exceeds a session timeout and a slow start
DELIVERY_TIMEOUT = 120  # seconds; the Java producer's default
INPUT_PARTITIONS = 2 if SCENARIO == "long-outage" else 1

admin = AdminClient(CONFIGS)


def wait(what: str, condition: Callable[[], object]) -> None:
    """Polls until a condition holds."""
    end = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f"no {what} within {TIMEOUT} s")
        time.sleep(0.3)


def signal_node(node: int, number: signal.Signals) -> None:
    """Pauses or resumes a broker. On a busy machine, its threads run on for a while after the signal."""
    pid = int((WORK / f"{node}.node/pid").read_text())
    os.kill(pid, number)
    if number == signal.SIGSTOP:
        wait("pause", lambda: b"T" in subprocess.check_output(["ps", "-o", "state=", "-p", str(pid)]))


def await_isr(topic: str, condition: Callable[[list[int]], bool]) -> None:
    """Waits for a state of the topic's first partition. Each poll has a new client, which asks broker 1."""

    def is_met() -> bool:
        partitions = AdminClient(CONFIGS).list_topics(topic, timeout=TIMEOUT).topics[topic].partitions
        return bool(partitions) and condition(partitions[0].isrs)

    wait(f"change in the ISR of {topic}", is_met)


def create_topic(name: str, replicas: list[int], min_isr: int = 1, partitions: int = 1) -> None:
    """Replaces a topic and its committed offsets. An internal topic is kept."""
    if name in admin.list_topics(timeout=TIMEOUT).topics:
        if name.startswith("__"):
            return
        admin.delete_topics([name])[name].result()
        time.sleep(3)  # lets all brokers learn of it
    config = {"min.insync.replicas": str(min_isr)}
    topic = NewTopic(name, partitions, replica_assignment=[replicas] * partitions, config=config)
    admin.create_topics([topic])[name].result()
    await_isr(name, lambda isr: len(isr) == len(replicas))


def is_empty(group: str) -> bool:
    """Reports whether a group has no members, whose protocol could exclude another framework."""
    try:
        return not admin.describe_consumer_groups([group], request_timeout=TIMEOUT)[group].result().members
    except KafkaException as error:
        if error.args[0].name() in ("COORDINATOR_LOAD_IN_PROGRESS", "NOT_COORDINATOR"):  # the offsets topic is new
            return False
        raise


class Service:
    """One instance of the program, and its topics."""

    def __init__(self, output_replicas: list[int]) -> None:
        create_topic("__consumer_offsets", [2, 1] if SCENARIO == "coordinator-restart" else [1])
        create_topic("__transaction_state", [1])
        create_topic("orders", [1], partitions=INPUT_PARTITIONS)
        create_topic("invoices", output_replicas, min_isr=2 if SCENARIO in ("outage", "long-outage") else 1)
        self.producer, self.observer = Producer(CONFIGS), Consumer({**CONFIGS, "group.id": "observer"})
        group = "billing-server" if "nest_billing" in PROGRAM[-2] else "billing"  # NestJS adds a suffix
        wait("end of an earlier service's session", lambda: is_empty(group))
        self.offsets = Consumer({**CONFIGS, "group.id": group, "isolation.level": "read_uncommitted"})
        self.outputs: Counter[int] = Counter()
        self.sent = 0
        self.rewind()
        self.start()

    def start(self) -> None:
        """Starts a process."""
        environment = {**os.environ, "KAFKA_BOOTSTRAP_SERVERS": ADDRESS, "BARNABAS_INSTANCE_DIR": str(WORK / "state")}
        with (WORK / "service.log").open("a") as log:
            self.process = subprocess.Popen(PROGRAM, env=environment, stdout=log, stderr=log)

    def kill(self) -> None:
        """Ends the process with SIGKILL."""
        self.process.kill()
        self.process.wait()

    def feed(self, count: int) -> range:
        """Sends ten orders a second, round-robin over the partitions, and returns their IDs."""
        for _ in range(count):
            self.producer.produce("orders", json.dumps({"id": self.sent}), partition=self.sent % INPUT_PARTITIONS)
            self.producer.flush()
            self.sent += 1
            time.sleep(0.1)
        return range(self.sent - count, self.sent)

    def rewind(self) -> None:
        """Forgets the invoices, so that they are read again."""
        self.outputs.clear()
        self.observer.assign([TopicPartition("invoices", 0, 0)])

    def await_output(self) -> None:
        """Sends orders until one of them has an invoice."""
        first = self.sent

        def has_output() -> bool:
            self.feed(1)
            invoices = [message.value() for message in self.observer.consume(1000, 0.1) if not message.error()]
            self.outputs.update(json.loads(invoice or b"")["id"] for invoice in invoices)
            return max(self.outputs, default=-1) >= first

        wait("output", has_output)

    def await_commit(self) -> None:
        """Waits until all orders are committed."""
        partitions = [TopicPartition("orders", index) for index in range(INPUT_PARTITIONS)]

        def count_committed() -> int:
            return sum(max(partition.offset, 0) for partition in self.offsets.committed(partitions, TIMEOUT))

        wait("commit", lambda: count_committed() >= self.sent)

    def report_loss(self, orders: range) -> bool:
        """Reports whether orders lack an invoice although a later one has been processed."""
        self.rewind()
        self.await_output()
        lost = sum(order not in self.outputs for order in orders)
        print(f"{lost} of {len(orders)} lost")
        return lost > 0


def outage(service: Service) -> bool:
    """Kills the service after a commit, while its output topic has too few replicas."""
    service.await_commit()
    signal_node(3, signal.SIGSTOP)
    await_isr("invoices", lambda isr: 3 not in isr)
    orders = service.feed(20)
    service.await_commit()
    service.kill()
    signal_node(3, signal.SIGCONT)
    service.start()
    return service.report_loss(orders)


def long_outage(service: Service) -> bool:
    """Leaves the output topic with too few replicas until the sends for two input partitions expire.

    Kafka Streams rewinds only the task of the first expired send, and commits the other task.
    """
    service.await_commit()
    signal_node(3, signal.SIGSTOP)
    await_isr("invoices", lambda isr: 3 not in isr)
    orders = service.feed(20)
    time.sleep(DELIVERY_TIMEOUT + 20)  # the margin is for a service that sends late
    signal_node(3, signal.SIGCONT)
    service.await_commit()  # so that the orders of a rewound task do not count as lost
    return service.report_loss(orders)


def failover(service: Service) -> bool:
    """Replaces the leader of the output topic with a follower that is behind, but still in the ISR."""
    service.await_commit()
    signal_node(3, signal.SIGSTOP)
    orders = service.feed(20)
    service.await_commit()  # a slow service would otherwise send its outputs to the next leader
    signal_node(2, signal.SIGSTOP)
    signal_node(3, signal.SIGCONT)
    await_isr("invoices", lambda isr: isr == [3])
    signal_node(2, signal.SIGCONT)
    return service.report_loss(orders)


def early_kill(service: Service) -> bool:
    """Kills the service before its first commit, and sends orders while it is down."""
    service.kill()
    orders = service.feed(20)
    service.start()
    return service.report_loss(orders)


def kill(service: Service) -> bool:
    """Kills the service between two commits."""
    service.await_commit()
    orders = service.feed(20)
    service.await_output()
    service.kill()
    service.start()
    service.await_output()
    duplicated = sum(service.outputs[order] > 1 for order in orders)
    print(f"{duplicated} of {len(orders)} duplicated")
    return duplicated > 0


def restart_coordinator(service: Service) -> None:
    """Restarts broker 2 cleanly under load, and makes it the group's coordinator again."""
    server = Path(__file__).parent.parent / "kafka/server"
    for arguments in ["stop", str(WORK / "2")], ["start", str(WORK / "2"), PORT]:
        step = subprocess.Popen([server, *arguments], env={**os.environ, "KAFKA_CONFIGS": str(WORK / "2.properties")})
        while step.poll() is None:
            service.feed(1)
        if step.returncode != 0:
            raise RuntimeError(f"cannot {arguments[0]} broker 2")
    await_isr("__consumer_offsets", lambda isr: 2 in isr)
    admin.elect_leaders(ElectionType.PREFERRED, [TopicPartition("__consumer_offsets", 0)]).result()


def coordinator_restart(service: Service) -> bool:
    """Restarts the group's coordinator until the service stalls, which depends on a race in its client.

    Only the first scenario of a cluster can place that coordinator.
    """
    for restart in range(1, 7):
        restart_coordinator(service)
        try:
            service.await_output()
        except TimeoutError as error:
            is_running = service.process.poll() is None
            print(f"{error} after restart {restart}; the process {'is running' if is_running else 'has exited'}")
            return is_running
    print("the service has resumed after every restart")
    return False


# Each scenario has the replicas of its output topic.
SCENARIOS = {
    "outage": (outage, [1, 3]),
    "long-outage": (long_outage, [1, 3]),
    "failover": (failover, [2, 3]),
    "early-kill": (early_kill, [1]),
    "kill": (kill, [1]),
    "coordinator-restart": (coordinator_restart, [1]),
}


def main() -> int:
    """Returns the exit code."""
    scenario, replicas = SCENARIOS[SCENARIO]
    service = Service(replicas)
    try:
        service.await_output()
        return 0 if scenario(service) else 1
    finally:
        service.kill()
        for node in 2, 3:
            signal_node(node, signal.SIGCONT)


if __name__ == "__main__":
    sys.exit(main())
