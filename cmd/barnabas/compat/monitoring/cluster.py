"""Broker processes, and a history of their scrapes. Each has a tmpfs, so the host's disk raises no alert."""

import re
import signal
import subprocess
import time
import urllib.request
from collections.abc import Callable
from itertools import count
from pathlib import Path
from typing import Any

import rules
from confluent_kafka import KafkaException, Producer, TopicPartition
from confluent_kafka._model import ConsumerGroupTopicPartitions
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

FIRST_PORTS = count(23000, 20)  # a client of an earlier scenario must not reach the next cluster


def run(*command: str, stdin: str = "") -> str:
    result = subprocess.run(command, input=stdin, text=True, capture_output=True, timeout=300, check=False)
    if result.returncode:
        raise OSError(f"{command}: {result.stdout}{result.stderr}")
    return result.stdout


def get(url: str) -> str:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=20) as response:
        return str(response.read().decode())


def until(condition: Callable[[], Any], seconds: int = 90) -> Any:
    deadline, error = time.monotonic() + seconds, None
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except (KafkaException, OSError) as e:
            error = e
        time.sleep(0.3)
    raise AssertionError(f"the condition did not hold within {seconds} s; last error: {error}")


class Cluster:
    def __init__(self) -> None:
        self.first_port = next(FIRST_PORTS)
        self.processes: dict[int | str, subprocess.Popen[bytes]] = {}
        self.minutes: list[rules.Scrape] = []
        self.expected: set[str] = set()
        self.tolerated: set[str] = set()  # alerts that depend on how often the brokers retry between two scrapes
        self.undiscovered: set[int] = set()  # nodes that are no scrape targets
        self.racks = ""  # one letter for each node
        self.nodes = range(0)

    def address(self, node: int, listener: str = "client") -> str:
        return f"127.0.0.1:{self.first_port + 4 * node + ['client', 'controller', 'metrics', 'tls'].index(listener)}"

    def open(self, size: int, *configs: str, disk: str = "10000g") -> None:
        self.nodes, self.configs = range(1, size + 1), configs
        for n in self.nodes:
            Path(f"data{n}").mkdir()
            run("mount", "-t", "tmpfs", "-o", f"size={disk},mode=700", "tmpfs", f"data{n}")
        self.start(*self.nodes)
        self.client: dict[str, Any] = {"bootstrap.servers": self.bootstrap(), "log_level": 0}
        self.admin = AdminClient(self.client)
        until(lambda: len(self.admin.list_topics(timeout=10).brokers) == size)

    def close(self) -> None:
        self.stop(*self.processes)
        for n in self.nodes:
            run("umount", "--lazy", f"data{n}")

    def spawn(self, name: int | str, *command: str, stalled: bool = False) -> None:
        """Starts a process. If stalled is set, its output goes to a pipe that nothing reads."""
        with open(f"{name}.log", "a") as log:
            output = subprocess.PIPE if stalled else log.fileno()
            self.processes[name] = subprocess.Popen(command, stdout=output, stderr=subprocess.STDOUT)

    def start(self, *nodes: int, probe: str = "readyz", stalled: bool = False) -> None:
        for n in nodes:
            configs = dict(config.split("=", 1) for config in [
                f"node.id={n}", f"listeners=PLAINTEXT://{self.address(n)},CONTROLLER://{self.address(n, 'controller')}",
                "controller.quorum.voters=" + ",".join(f"{v}@{self.address(v, 'controller')}" for v in self.nodes),
                "controller.listener.names=CONTROLLER", f"metrics.listen={self.address(n, 'metrics')}",
                "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0", *self.configs,
                *(f"broker.rack={rack}" for rack in self.racks[n - 1:n])])
            flags = [f"--set={key}={value}" for key, value in configs.items()]
            self.spawn(n, "barnabas", "start", "--faults", "--data", f"data{n}", *flags, stalled=stalled)
        until(lambda: all(get(f"http://{self.address(n, 'metrics')}/{probe}") for n in nodes))

    def stop(self, *names: int | str, cleanly: bool = False) -> None:
        for name in names:
            self.processes[name].send_signal(signal.SIGTERM if cleanly else signal.SIGKILL)
            self.processes.pop(name).wait()

    def bootstrap(self) -> str:
        return ",".join(self.address(n) for n in self.nodes if n in self.processes)

    def command(self, line: str) -> list[str]:
        return ["barnabas", *line.split(), "-b", self.bootstrap()]

    def cli(self, line: str, stdin: str = "") -> str:
        return run(*self.command(line), stdin=stdin)

    def fault(self, node: int, fault: str) -> None:
        run("barnabas", "fault", "add", "--process", str(self.processes[node].pid), fault)

    def create(self, topic: str, replicas: list[list[int]], *configs: str) -> None:
        new = NewTopic(topic, len(replicas), replica_assignment=replicas, config=dict(c.split("=") for c in configs))
        self.admin.create_topics([new])[topic].result()

    def leader(self, topic: str) -> int:
        return int(self.admin.list_topics(timeout=10).topics[topic].partitions[0].leader)

    def produce(self, topic: str, records: int = 1, size: int = 1, partition: int = 0) -> None:
        """Produces with a new idempotent producer."""
        self.cli(f"produce {topic} -p {partition} --compression none", ("x" * size + "\n") * records)

    def producer(self, configs: dict[str, Any]) -> Producer:
        return Producer({**self.client, **configs})

    def commit(self, group: str, topic: str, partitions: int = 1, offset: int = 0) -> None:
        request = [ConsumerGroupTopicPartitions(group, [TopicPartition(topic, p, offset) for p in range(partitions)])]
        until(lambda: not any(
            p.error for p in self.admin.alter_consumer_group_offsets(request)[group].result().topic_partitions))

    def scrape(self) -> rules.Scrape:
        """Returns the series of all nodes, labeled as Prometheus would."""
        series: rules.Scrape = {}
        for n in set(self.nodes) - self.undiscovered:
            target = f'job="barnabas",instance="{n}"'
            series[f"up{{{target}}}"] = n in self.processes
            text = get(f"http://{self.address(n, 'metrics')}/metrics") if n in self.processes else ""
            for name, labels, value in re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", text, re.MULTILINE):
                series[f"{name}{{{target},{labels}}}"] = float(value)
        return series

    def total(self, family: str, label: str = "") -> float:
        return sum(v for name, v in self.scrape().items() if name.startswith(f"barnabas_{family}{{") and label in name)

    def await_healthy(self) -> None:
        gauges = "blocked", "under_replicated_partitions", "offline_ranges", "group_topics_unreported"
        until(lambda: self.total("ready") == len(self.nodes) and not any(map(self.total, gauges)))

    def record(self, minutes: int = 1) -> None:
        """Lets one scrape stand for some minutes of Prometheus' time."""
        self.minutes += until(lambda: [self.scrape()]) * minutes

    def expect(self, alerts: str = "", after: int = 0, ever: bool = False) -> list[dict[str, str]]:
        """Requires that exactly these alerts fire, once the current state has lasted for some minutes."""
        if after >= 30 and "ConfigsDiffer" not in alerts:
            # The replication defaults of a new cluster differ until each broker has sent another heartbeat.
            until(lambda: not self.total("differing_configs"))
        self.record(after)
        found = rules.firing(self.minutes, ever)
        got, want = {labels["alertname"].removeprefix("Barnabas") for labels in found}, set(alerts.split())
        assert got - self.tolerated == want, f"alerts: got {sorted(got)}, want {sorted(want)}: {found[:10]}"
        self.expected |= want
        return found
