"""Measures how long three clients pause when the leader of their partitions runs but cannot work.

usage: measure.py WORK JARS barnabas|kafka FAULT

The script "run" starts it in namespaces of its own. Brokers and clients have their default timeouts.
The affected broker also coordinates the consumers' groups, and the fault lasts until the clients
have resumed or the measurement ends.
"""
import contextlib
import itertools
import json
import os
import signal
import string
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

work, jars, product, fault = sys.argv[1:]
NODES = (1, 2, 3)
SERVERS = ",".join(f"127.0.0.1:{n}9092" for n in NODES)
JAVA = ["java", "-Xmx400m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{jars}/*:{work}"]
CLIENTS = {
    "Java": [*JAVA, "Client"],
    "librdkafka": [sys.executable, str(Path(__file__).resolve().with_name("client.py"))],
    "franz-go": [f"{work}/client"],
}
TARGET_SECONDS = 30
# An isolated broker still names itself as the leader. franz-go needs about 20 s, and 5 s more each
# time that it picks this one of the three brokers for metadata. This bound allows seven such picks.
ISOLATED_FRANZ_GO_SECONDS = 55
LIMIT_SECONDS = 120
FIRST_GID = 7000  # the packet filter tells the nodes apart by their group IDs


def run(*command: str) -> str:
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


def wait(seconds: float, condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(1)
    return True


def status(*flags: str) -> subprocess.CompletedProcess[str]:
    command = [f"{work}/barnabas", "cluster", "status", "-b", SERVERS, *flags]
    return subprocess.run(command, check=False, text=True, capture_output=True)


def start_node(n: int) -> None:
    os.mkdir(f"disk{n}")
    run("mkfs.ext4", "-q", f"disk{n}.img", "4G")
    run("mount", "-o", "loop", f"disk{n}.img", f"disk{n}")
    configs = [
        f"node.id={n}", "process.roles=broker,controller", f"log.dirs={os.getcwd()}/disk{n}/data",
        f"listeners=PLAINTEXT://127.0.0.1:{n}9092,CONTROLLER://127.0.0.1:{n}9093",
        "controller.quorum.voters=" + ",".join(f"{v}@127.0.0.1:{v}9093" for v in NODES),
        "controller.listener.names=CONTROLLER", "min.insync.replicas=2",
    ]
    command = [f"{work}/barnabas", "start", *(f"--set={config}" for config in configs)]
    if product == "kafka":
        Path(f"{n}.properties").write_text("\n".join(configs))
        run(*JAVA, "kafka.tools.StorageTool", "format", "-c", f"{n}.properties", "-t", "aW1wYWlyZWQtYnJva2Vycw")
        command = [*JAVA, "kafka.Kafka", f"{n}.properties"]
    with open(f"{n}.log", "w") as log:
        subprocess.Popen(command, stdout=log, stderr=log, group=FIRST_GID + n)


class Client(threading.Thread):
    """A process that writes five records per second and reads them, with the time of each record."""

    def __init__(self, topic: str, group: str) -> None:
        super().__init__(name=topic, daemon=True)
        self.times: dict[str, dict[str, float]] = {"wrote": {}, "read": {}}
        with open(f"{topic}.log", "w") as log:
            command = [*CLIENTS[topic], SERVERS, topic, group]
            self.output = subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=log).stdout
        self.start()

    def run(self) -> None:
        for line in self.output or ():
            verb, _, value = line.partition(" ")
            if verb in self.times:
                self.times[verb].setdefault(value, time.monotonic())

    def pause(self, since: float) -> float:
        """Returns the longest time without a write or without a read."""
        series = [[since, *(t for t in list(x.values()) if t > since), time.monotonic()] for x in self.times.values()]
        return max(b - a for times in series for a, b in itertools.pairwise(times))

    def is_flowing(self) -> bool:
        return self.pause(time.monotonic() - 5) < 2


@contextlib.contextmanager
def hung_disk(n: int) -> Iterator[None]:
    if not os.path.ismount(f"disk{n}"):  # fsfreeze would freeze the enclosing file system
        sys.exit(f"disk{n} is not a mount point")
    try:
        run("fsfreeze", "--freeze", f"disk{n}")
        yield
    finally:
        run("fsfreeze", "--unfreeze", f"disk{n}")


@contextlib.contextmanager
def failed_links(n: int, others: list[int]) -> Iterator[None]:
    pairs = [pair for other in others for pair in ((n, other), (other, n))]
    rules = "".join(f"meta skgid {FIRST_GID + a} tcp dport {b}9092-{b}9093 drop;" for a, b in pairs)
    run("nft", "table inet faults { chain links { type filter hook output priority 0;" + rules + "}; }")
    yield
    run("nft", "delete table inet faults")


def groups_coordinated_by(admin: AdminClient, n: int) -> Iterator[str]:
    # The first group creates the offsets topic.
    run(f"{work}/barnabas", "consume", "Java", "--group", "first", "-e", "-b", SERVERS)
    partitions = admin.list_topics(timeout=60).topics["__consumer_offsets"].partitions
    # The hash of a group ID with one character is that character's code.
    return (group for group in string.ascii_letters if partitions[ord(group) % len(partitions)].leader == n)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that a frozen disk is thawed
    os.mkdir(f"{work}/{product}-{fault}")
    os.chdir(f"{work}/{product}-{fault}")
    for n in NODES:
        start_node(n)
    if not wait(300, lambda: status().stdout.count("reached") == len(NODES)):
        sys.exit("the cluster has not started")
    controller: int = json.loads(status("--output", "json").stdout.splitlines()[0])["controller"]
    victim = controller if fault == "hung-controller" else controller % len(NODES) + 1
    others = [n for n in NODES if n != victim]
    admin = AdminClient({"bootstrap.servers": SERVERS, "log_level": 0})
    topics = [NewTopic(name, 1, replica_assignment=[[victim, *others]]) for name in CLIENTS]
    if fault == "hung-last-replica":
        topics.append(NewTopic("only-copy", 1, replica_assignment=[[victim]]))
    for created in admin.create_topics(topics).values():
        created.result()
    groups = groups_coordinated_by(admin, victim)
    clients = [Client(name, next(groups)) for name in CLIENTS]
    if not wait(180, lambda: all(c.is_flowing() for c in clients)):
        sys.exit("the clients have not started")

    links = {"controller-link": [controller], "isolated": others}
    with failed_links(victim, links[fault]) if fault in links else hung_disk(victim):
        began = time.monotonic()
        time.sleep(TARGET_SECONDS + 15)  # a later pause counts too
        wait(began + LIMIT_SECONDS - time.monotonic(), lambda: all(c.is_flowing() for c in clients))
        pauses = [c.pause(began) for c in clients]
        cells = [f"{c.name} {p:.0f} s{'' if c.is_flowing() else ' (not resumed)'}" for c, p in zip(clients, pauses)]
        print(f"{product}, {fault}:", ", ".join(cells), flush=True)
        if product == "kafka":
            return
        report = status().stdout
    for client, pause in zip(clients, pauses):
        bound = ISOLATED_FRANZ_GO_SECONDS if (fault, client.name) == ("isolated", "franz-go") else TARGET_SECONDS
        if pause > bound:
            sys.exit(f"{client.name} has paused for over {bound} s")
    if f"blocked ({'no-session' if fault in links else 'disk-hung'}) on broker {victim}" not in report:
        sys.exit(f"cluster status does not give the cause:\n{report}")
    if not wait(90, lambda: status().returncode == 0):
        sys.exit(f"the broker has not returned after the fault:\n{status().stdout}")
    acknowledged = [set(c.times["wrote"]) for c in clients]
    if not wait(30, lambda: all(values <= set(c.times["read"]) for c, values in zip(clients, acknowledged))):
        sys.exit("acknowledged records were not read")


main()
