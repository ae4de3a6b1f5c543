"""A fault for each sample alert, followed by the remedy of its section in docs/TROUBLESHOOTING.md.

Each check lists all alerts that may fire, and none may be left when a scenario ends.
"""

import json
import re
import shutil
import socket
import struct
import time
import urllib.parse
from collections.abc import Callable
from functools import partial
from pathlib import Path

from cluster import Cluster, get, run, until
from confluent_kafka import AcknowledgeType, Consumer, ShareConsumer
from rules import PACKAGE, firing

Scenario = Callable[[Cluster], None]
SCENARIOS: dict[str, tuple[Scenario, list[str]]] = {}


def fires(alerts: str) -> Callable[[Scenario], None]:
    """Registers a scenario. TestEachAlertHasAScenario reads these lists."""
    return lambda scenario: SCENARIOS.update({scenario.__name__: (scenario, alerts.split())})


def connect(c: Cluster) -> socket.socket:
    host, port = c.address(1).split(":")
    return socket.create_connection((host, int(port)), timeout=30)


@fires("")
def maintenance(c: Cluster) -> None:
    """Under load, each broker restarts within a minute, and a throttled reassignment takes 40 minutes."""
    c.open(3, "min.insync.replicas=2")
    c.create("orders", [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
    c.create("archive", [[1, 2]])
    c.produce("archive", 100, 200_000)
    c.commit("billing", "orders", 3)
    c.spawn("consumer", *c.command("consume orders --group billing"))
    c.spawn("producer", "bash", "-c", 'exec "$@" < <(while echo x; do sleep 0.02; done)', "-",
            *c.command("produce orders"))
    for n in c.nodes:
        c.record()
        c.stop(n, cleanly=True)
        c.record()
        c.start(n)
        c.record()
        c.await_healthy()
    c.cli("cluster reassign archive --drain 1 --throttle 200kB/s --no-wait --yes")
    consumed = c.total("topic_fetched_bytes_total")
    for _ in range(40):
        time.sleep(1)  # the lag must rise and fall with the consumer's commits, as between real scrapes
        c.record()
    assert c.total("reassigning_partitions") == 1 and c.total("topic_fetched_bytes_total") > consumed
    c.cli("cluster reassign --unthrottle --yes")
    until(lambda: not c.total("reassigning_partitions"))
    c.stop("producer")
    until(lambda: not c.total("group_topic_lag_records"))
    c.expect(after=150, ever=True)  # as long as the slowest alert on rejections waits


@fires("Down UnderReplicated TooFewInSync PartitionsOffline Blocked LagUnreported")
def broker_down(c: Cluster) -> None:
    c.open(3)
    c.create("orders", [[1, 3]], "min.insync.replicas=2")
    c.create("single", [[3]])
    c.commit("billing", "single")
    c.expect(after=20)
    c.stop(3, cleanly=True)
    until(lambda: c.total("under_min_isr_partitions") and c.total("group_topics_unreported"))
    c.expect("Down TooFewInSync PartitionsOffline", after=3)
    c.expect("Down TooFewInSync PartitionsOffline UnderReplicated Blocked LagUnreported", after=10)
    c.start(3)
    c.await_healthy()
    c.record()


@fires("NodeMissing ClusterMissing BrokersUnscraped")
def service_discovery(c: Cluster) -> None:
    """Nodes cease to be scrape targets, as pods do that cannot be scheduled."""
    c.open(3)
    c.create("orders", [[1, 2, 3]])
    c.expect(after=5)
    c.undiscovered = {3}
    c.expect("BrokersUnscraped", after=11)
    c.stop(3, cleanly=True)
    until(lambda: c.total("cluster_missing_node", "voter"))
    assert [labels["node_id"] for labels in c.expect("NodeMissing", after=4)] == ["3"]
    c.undiscovered = {1, 2, 3}
    c.expect("ClusterMissing", after=3)
    never_scraped = firing([{}] * 4)
    assert [labels["alertname"] for labels in never_scraped] == ["BarnabasClusterMissing"]
    c.undiscovered = set()
    c.start(3)
    c.await_healthy()
    c.record()


@fires("")
def two_clusters(c: Cluster) -> None:
    """A copy of the healthy first scrape stands for a second cluster with the same job, group and topic."""
    c.open(1)
    c.produce("orders", 1000)
    c.commit("billing", "orders")
    other = {
        re.sub('cluster_id=".*?"', 'cluster_id="other"', name).replace('instance="1"', 'instance="other"'): value
        for name, value in c.scrape().items() if "_waiting_since_" not in name
    }
    c.commit("billing", "orders", offset=1000)

    def record(minutes: int) -> None:
        c.minutes += [{**c.scrape(), **other}] * minutes

    for _ in range(8):
        c.produce("orders")
        record(5)
    assert all(labels["cluster_id"] != "other" for labels in c.expect("GroupFallsBehind GroupStalled"))
    c.cli("group delete billing --yes")
    record(5)
    assert [labels["cluster_id"] for labels in c.expect("ClusterMissing", after=3)] == ["other"]
    record(1)


@fires("RestartsOften")
def crash_loop(c: Cluster) -> None:
    """No scrape finds the broker down."""
    c.open(1)
    for _ in range(4):
        c.expect(after=10)
        c.stop(1)
        c.start(1)
    c.expect("RestartsOften", after=1)
    c.record(30)


@fires("ClusterUnstable Overloaded")
def rising_counters(c: Cluster) -> None:
    """These counters are edited, because the faults would take too long in real time."""
    c.open(1)

    def record(minutes: int, *rates: tuple[str, float]) -> None:
        for _ in range(minutes):
            last = c.minutes[-1].items()
            c.minutes.append({name: value + sum(rate for part, rate in rates if part in name) for name, value in last})

    shrinks, elections = ('change="shrink"', 1), ("barnabas_controller_epoch", 1)
    c.record()
    record(60, shrinks, elections, ("barnabas_event_loop_busy_seconds_total", 50))
    assert len(c.expect("ClusterUnstable")) == 2
    record(25, ("barnabas_event_loop_busy_seconds_total", 59))
    c.expect("Overloaded")
    for _ in range(8):  # a rolling restart of a large cluster, in which each node restarts once
        restarted = f'job="barnabas",instance="{len(c.minutes)}"'
        identity = next(name for name in c.minutes[0] if name.startswith("barnabas_node_info"))
        c.minutes.append({**c.minutes[-1], identity.replace('job="barnabas",instance="1"', restarted): 1,
                          f"process_start_time_seconds{{{restarted}}}": time.time() + len(c.minutes)})
        record(7, shrinks, elections)


@fires("RejectsRequests RejectsClients WarningsRecur")
def rejections(c: Cluster) -> None:
    """A topic rejects every write, and a client sends requests that do not exist."""
    c.open(1)
    c.create("orders", [[1]], "max.message.bytes=100")
    producer = c.producer({})

    def fail(minutes: int) -> None:
        producer.produce("orders", bytes(1000))
        producer.flush(60)
        logged = c.total("log_warnings_total", "network.connection_closed")

        def is_logged(before: float = logged) -> bool:
            with connect(c) as connection:
                connection.sendall(struct.pack(">ihhih", 10, 9999, 0, 1, -1))
                connection.recv(100)
            return c.total("log_warnings_total", "network.connection_closed") > before

        until(is_logged)
        c.record(minutes)

    for _ in range(8):
        fail(5)
    assert "MESSAGE_TOO_LARGE" in [labels.get("error") for labels in c.expect("RejectsRequests RejectsClients WarningsRecur")]
    c.expect(after=15)
    for _ in range(2):
        fail(60)
    assert {labels.get("error") or labels["reason"] for labels in c.expect("RejectionsRecur")} == {"MESSAGE_TOO_LARGE", "refused"}
    c.record(15)


@fires("RejectionsRecur")
def periodic_rejections(c: Cluster) -> None:
    """Every write of a job is rejected. It runs twice, then hourly, and then every 15 minutes."""
    c.open(1)
    c.create("orders", [[1]], "max.message.bytes=100")
    producer = c.producer({})

    def run_job(times: int, interval: int) -> None:
        for _ in range(times):
            producer.produce("orders", bytes(1000))
            producer.flush(60)
            c.record(interval)

    run_job(1, 5)  # creates the series
    run_job(2, 60)
    c.expect(after=60, ever=True)
    for times, interval in (3, 60), (11, 15):
        run_job(times, interval)
        assert [labels["error"] for labels in c.expect("RejectionsRecur")] == ["MESSAGE_TOO_LARGE"]
        c.expect(after=60)


@fires("RackDiversityLost LowReplication ReassignmentStalled")
def placement(c: Cluster) -> None:
    c.racks = "aab"
    c.open(3, "offsets.topic.replication.factor=1")
    c.create("orders", [[1, 2]])
    c.produce("orders", 30, 200_000)
    c.commit("billing", "orders", offset=30)
    c.expect("RackDiversityLost", after=31)
    assert "orders[0] is in fewer racks" in c.cli("cluster status")
    c.cli("config alter --broker 2 --set cordoned.log.dirs=*")
    c.cli("topic create early")  # gets two replicas, and grows only after the reassignment
    c.cli("cluster reassign orders --throttle 1kB/s --no-wait --yes")
    until(lambda: c.total("reassigning_partitions"))
    c.expect("ReassignmentStalled", after=17)
    assert "under-replicated 0" in c.cli("cluster status")
    c.cli("config alter --broker 2 --unset cordoned.log.dirs")
    until(lambda: c.total("low_replication_partitions"))
    c.expect("ReassignmentStalled LowReplication", after=31)
    c.cli("cluster reassign --unthrottle --yes")
    until(lambda: not c.total("reassigning_partitions") and not c.total("low_replication_partitions"))
    c.record(31)


@fires("ConfigsDiffer")
def configs_differ(c: Cluster) -> None:
    c.open(3)
    c.cli("config alter --broker 3 --set log.retention.ms=3600000")
    until(lambda: c.total("differing_configs"))
    c.expect("ConfigsDiffer", after=31)
    until(lambda: "log.retention.ms is 604800000 on nodes 1, 2; 3600000 on node 3" in c.cli("cluster status"))
    c.cli("config alter --broker 3 --unset log.retention.ms")
    until(lambda: not c.total("differing_configs"))
    c.record()


@fires("NoController NotReady")
def quorum_lost(c: Cluster) -> None:
    c.open(3)

    def find_node(is_controller: int) -> int:
        return int(until(lambda: [n for n in c.nodes if c.total("controller_active", f'"{n}"') == is_controller])[0])

    for was_controller in 0, 1:
        survivor = find_node(was_controller)
        others = [n for n in c.nodes if n != survivor]
        c.stop(*others)
        until(lambda: c.total("blocked", "no-quorum") or c.total("blocked", "no-session"))
        c.expect("Down NoController", after=3)
        c.stop(survivor)
        c.start(survivor, probe="livez")
        c.expect("Down NotReady", after=3)
        c.start(*others)
        c.await_healthy()
        c.record()


@fires("RecordsLost RecordsSetAside ErrorLogged")
def unclean_election(c: Cluster) -> None:
    c.open(3)
    c.create("orders", [[1, 2]])
    c.produce("orders", 100)
    c.stop(2, cleanly=True)
    c.produce("orders", 500)
    c.stop(1, cleanly=True)
    c.start(2)
    until(lambda: c.total("blocked", "no-leader"))
    c.record()
    c.cli("cluster elect orders:0 --unclean --yes")
    c.expect("Down RecordsLost ErrorLogged", after=1)  # even if the old leader never returns
    c.start(1)
    c.await_healthy()
    c.expect("RecordsLost RecordsSetAside ErrorLogged", after=1)
    c.expect("RecordsSetAside", after=61)
    name = json.loads(run("barnabas", "quarantine", "list", "--data", "data1", "--output", "json"))["name"]
    run("barnabas", "quarantine", "discard", name, "--data", "data1", "--yes")
    until(lambda: not c.total("quarantined_bytes"))
    c.record()


@fires("RecordsLost")
def only_replica_lost(c: Cluster) -> None:
    """The loss precedes the first scrape, and no replica is left to set records aside."""
    c.open(3)
    c.create("orders", [[3]])
    c.produce("orders")
    c.stop(3, cleanly=True)
    run("find", "data3", "-mindepth", "1", "-delete")
    c.start(3)
    until(lambda: c.total("blocked", "no-leader"))
    c.cli("cluster elect orders:0 --unclean --yes")
    c.await_healthy()
    c.expect("RecordsLost ErrorLogged", after=1)
    c.record(61)


def corrupt(file: Path) -> None:
    data = bytearray(file.read_bytes())
    data[len(data) // 2] ^= 1
    file.write_bytes(data)


@fires("DamagedRecords")
def corruption(c: Cluster) -> None:
    c.open(1)
    c.create("orders", [[1]], "segment.bytes=1048576")
    c.produce("orders", 30, 100_000)
    c.stop(1, cleanly=True)
    corrupt(min(Path("data1/orders-0").glob("*.log")))
    c.start(1)
    c.spawn("consumer", *c.command("consume orders -e"))
    until(lambda: c.total("blocked", "no-copy"))
    c.expect("DamagedRecords ErrorLogged", after=1)
    c.cli("cluster accept-loss orders --yes")
    c.await_healthy()
    c.expect("RecordsLost", after=20)
    c.record(41)


@fires("DiskFillsUp RefusesRecords")
def full_disk(c: Cluster) -> None:
    c.open(1, "journal.max.bytes=33554432", "journal.segment.bytes=2097152", disk="64m")
    c.create("orders", [[1]])
    c.expect("DiskFillsUp", after=16)
    producer = c.producer({"batch.size": 10_000, "retries": 0, "message.timeout.ms": 10_000})

    def is_rejected() -> bool:
        for _ in range(2000):
            producer.produce("orders", bytes(4000))
        producer.flush()
        return c.total("produce_errors_total", "KAFKA_STORAGE_ERROR") > 0

    until(is_rejected)
    c.expect("DiskFillsUp RefusesRecords ErrorLogged", after=1)
    c.expect("DiskFillsUp Blocked", after=16)
    run("mount", "--options-mode", "ignore", "-o", "remount,size=10000g", "data1")
    c.await_healthy()
    c.produce("orders")
    c.record(16)


@fires("JournalFull")
def full_journal(c: Cluster) -> None:
    """The directory of a deleted partition is a mount point, so its successor's records stay in the journal."""
    c.open(1, "journal.max.bytes=33554432", "journal.segment.bytes=2097152")
    c.produce("orders")
    c.stop(1, cleanly=True)  # creates the directory
    c.start(1)
    run("mount", "--bind", "data1/orders-0", "data1/orders-0")
    c.cli("topic delete orders --yes")
    c.create("orders", [[1]])
    producer = c.producer({"batch.size": 10_000})
    for _ in range(10_000):
        producer.produce("orders", bytes(4000))
    until(lambda: c.total("journal_used_bytes") > 0.9 * c.total("journal_limit_bytes"))
    c.expect("JournalFull", after=6)
    run("umount", "--lazy", "data1/orders-0")
    assert producer.flush(120) == 0
    until(lambda: c.total("journal_used_bytes") < c.total("journal_limit_bytes") / 2)
    c.record()


@fires("SlowCommits")
def slow_disk(c: Cluster) -> None:
    c.open(1)
    c.produce("orders")
    c.expect(after=1)
    c.fault(1, "disk=slow delay=700ms")
    for _ in range(4):
        c.produce("orders")
        c.record(3)
    c.expect("SlowCommits")
    c.fault(1, "heal")
    for _ in range(4):
        c.produce("orders")
        c.record(3)


@fires("GroupFallsBehind RecordsExpiredUnread")
def stopped_consumer(c: Cluster) -> None:
    c.open(1, "log.retention.check.interval.ms=200", "log.initial.task.delay.ms=0")
    c.create("orders", [[1]], "segment.bytes=1048576", "retention.bytes=8388608")
    c.commit("billing", "orders")
    for alerts in "GroupStalled GroupFallsBehind", "GroupStalled GroupFallsBehind RecordsExpiredUnread":
        for _ in range(9):
            c.produce("orders", 1, 900_000)  # one segment
            until(lambda: c.total("group_lag_records") <= 10)
            c.record(5)
        c.expect(alerts)
    assert "8 offsets expired unread" in c.cli("group describe billing")
    c.cli("consume orders --group billing -e")
    c.record(17)


@fires("GroupStalled OffsetBeyondEnd")
def kinds_of_groups(c: Cluster) -> None:
    """One load reaches groups of each kind. Those that have read all records stay before a marker."""
    c.open(1, "share.coordinator.state.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
    c.produce("orders")
    c.cli("consume orders --share stopped-share -n 1")
    members = []
    for protocol in "classic", "consumer":
        members.append(Consumer({**c.client, "group.id": protocol, "group.protocol": protocol, "enable.auto.commit": False}))
        members[-1].subscribe(["orders"])
        until(lambda: members[-1].poll(0.1) or members[-1].assignment())
    c.expect(after=20)
    producer = c.producer({"transactional.id": "checkout"})
    producer.init_transactions(60)
    for end in producer.commit_transaction, producer.abort_transaction:
        producer.begin_transaction()
        producer.produce("orders", b"x")
        producer.flush(60)
        end(60)
    until(lambda: c.total("partition_end_offset", '"orders"') == 5)
    c.cli("consume orders --share healthy-share -n 2")
    c.commit("healthy", "orders", offset=2)
    c.commit("ahead", "orders", offset=100)
    until(lambda: not c.total("group_topic_waiting_since_timestamp_seconds", '"healthy'))
    found = c.expect("GroupStalled OffsetBeyondEnd", after=17)
    assert {labels["group"] for labels in found} == {"stopped-share", "classic", "consumer", "ahead"}, found
    assert 'group "ahead" has an offset beyond the end' in c.cli("cluster status")
    c.cli("group reset ahead --to latest --yes")
    c.cli("group delete stopped-share --yes")
    for member in members:
        member.close()
    c.record(90)


@fires("GroupFallsBehind")
def slow_consumer(c: Cluster) -> None:
    """Of each hourly load, one group reads everything within 50 minutes, and one a sixth."""
    c.open(1)
    for step in range(24):
        hour, tens = divmod(step, 6)
        if tens == 0:
            c.produce("orders", 60)
        c.commit("healthy", "orders", offset=60 * hour + 12 * tens)
        c.commit("slow", "orders", offset=step * 10 // 6)
        c.record(10)
    assert [labels["group"] for labels in c.expect("GroupFallsBehind", ever=True)] == ["slow"]
    c.expect("GroupFallsBehind")
    c.cli("group delete slow --yes")
    c.record(5)


@fires("GroupFallsBehind")
def many_groups(c: Cluster) -> None:
    """1,000 groups have stopped, with 50,000 offsets in 10,000 partitions. Only each topic's last one grows."""
    c.open(3)
    topics = [f"topic-{i}" for i in range(200)]
    for topic in topics:
        c.create(topic, [[p % 3 + 1] for p in range(50)])
    groups = {f"group-{i}": topics[i % 200] for i in range(1000)}
    for group, topic in groups.items():
        c.commit(group, topic, 50)
    producer = c.producer({})
    for _ in range(4):
        for topic in topics:
            producer.produce(topic, b"x", partition=49)
        assert producer.flush(120) == 0
        c.record(10)
    assert {labels["group"] for labels in c.expect("GroupStalled GroupFallsBehind")} == set(groups)
    started = time.monotonic()
    assert c.total("group_lag_records") == 4000, "the series that are kept must be the ones with lag"
    print(f"three scrapes took {time.monotonic() - started:.2f} s")
    c.cli("group delete --yes " + " ".join(groups))
    c.record(5)


@fires("ShareRecordsArchived")
def stuck_share_consumers(c: Cluster) -> None:
    c.open(1, "group.share.delivery.count.limit=2", "group.share.record.lock.duration.ms=1000",
           "group.share.min.record.lock.duration.ms=1000", "share.coordinator.state.topic.num.partitions=1")
    c.produce("jobs", 1, 500_000)  # more than a pipe holds
    c.expect(after=1)
    for name in "first", "second":
        c.spawn(name, *c.command("consume jobs --share workers"), stalled=True)
        until(lambda: c.total("topic_fetched_bytes_total") or c.total("queue_open_records"))
    until(lambda: c.total("queue_given_up_records_total"))
    until(lambda: not c.total("group_topic_lag_records"))
    c.expect("ShareRecordsArchived", after=1)
    c.record(16)


@fires("ShareRecordsRejected")
def rejecting_share_consumer(c: Cluster) -> None:
    """Of each 20 records, a share consumer first rejects one, and then all."""
    c.open(1, "share.coordinator.state.topic.num.partitions=1")
    c.produce("jobs")
    c.cli("consume jobs --share workers -n 1")
    consumer = ShareConsumer({**c.client, "group.id": "workers", "share.acknowledgement.mode": "explicit"})
    consumer.subscribe(["jobs"])
    c.record(20)

    def has_finished(rejected: int) -> bool:
        for record in consumer.poll(0.5) or []:
            is_rejected = (record.offset() or 0) % 20 < rejected
            consumer.acknowledge(record, AcknowledgeType.REJECT if is_rejected else AcknowledgeType.ACCEPT)
        consumer.commit_sync()
        return not c.total("group_topic_lag_records")

    for rejected, alerts in (1, ""), (20, "ShareRecordsRejected"):
        for _ in range(3):
            c.produce("jobs", 20)
            until(partial(has_finished, rejected))
            c.record(10)
        c.expect(alerts, ever=True)
    consumer.close()
    until(lambda: c.cli("group reset workers --to earliest --yes"))
    assert c.cli("consume jobs --share workers -n 121").count("x") == 121
    until(lambda: not c.total("group_topic_lag_records"))
    c.record(16)


@fires("LateTransaction")
def hanging_transaction(c: Cluster) -> None:
    c.open(3, "transaction.max.timeout.ms=10000", "transaction.state.log.num.partitions=1",
           "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1")
    producer = c.producer({"transactional.id": "checkout", "transaction.timeout.ms": 10_000})
    producer.init_transactions(60)
    coordinator = c.leader("__transaction_state")
    c.create("orders", [[coordinator % 3 + 1]])
    producer.begin_transaction()
    producer.produce("orders", b"x")
    assert producer.flush(60) == 0
    c.record()
    c.stop(coordinator, cleanly=True)
    until(lambda: c.total("partition_late_transaction_seconds"), 200)
    c.expect("Down PartitionsOffline LateTransaction", after=6)
    c.start(coordinator)
    until(lambda: not c.total("partition_late_transaction_seconds"), 200)
    c.record()


@fires("ProducerStateFillsUp ClientStateFillsUp ConnectionsFillUp RefusesConnections")
def limits(c: Cluster) -> None:
    """Each limit warns while it still rejects nothing."""
    c.open(1, "producer.state.max.entries=10", "max.connections=50")
    for _ in range(9):
        c.produce("orders")
    c.cli(f"config alter --broker 1 --set client.state.max.bytes={c.total('client_state_bytes') / 0.9:.0f}")
    connections = [connect(c) for _ in range(42)]
    until(lambda: c.total("connections") >= 42)
    warnings = "ProducerStateFillsUp ClientStateFillsUp ConnectionsFillUp"
    c.expect(warnings, after=20)
    for _ in range(4):
        connections += [connect(c) for _ in range(10)]
        assert not connections[-1].recv(1)
        c.record(3)
    c.expect(warnings + " RefusesConnections")
    for connection in connections:
        connection.close()
    c.cli("config alter --broker 1 --set client.state.max.bytes=100000000 --set producer.state.max.entries=100")
    until(lambda: c.total("producer_entries_limit") == 100)
    c.record(6)


@fires("BackupTooOld")
def old_backup(c: Cluster) -> None:
    c.open(1)
    c.cli("backup --to backups")
    c.stop(1, cleanly=True)
    c.start(1)
    c.expect(after=25 * 60)
    c.expect("BackupTooOld", after=2 * 60)
    c.cli("backup --to backups")
    c.record()


@fires("CertificateExpires BackgroundWorkFailed")
def certificate(c: Cluster) -> None:
    def issue(days: int) -> None:
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-days", str(days),
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key", "-out", "certificate")
        Path("tls.pem").write_text(Path("key").read_text() + Path("certificate").read_text())

    issue(10)
    c.open(1, "ssl.keystore.location=tls.pem",
           f"listeners=PLAINTEXT://{c.address(1)},CONTROLLER://{c.address(1, 'controller')},SSL://{c.address(1, 'tls')}")
    c.expect("CertificateExpires", after=1)
    Path("tls.pem").write_text("truncated")
    until(lambda: c.total("log_warnings_total", "certificate_not_reloaded"))
    c.expect("CertificateExpires BackgroundWorkFailed", after=1)
    issue(90)
    until(lambda: c.total("certificate_days_left") > 80)
    c.record(62)


@fires("LogLinesDropped")
def stalled_log(c: Cluster) -> None:
    c.open(1)
    c.stop(1, cleanly=True)
    c.start(1, stalled=True)
    c.cli("config alter --broker 1 --loggers --set api=DEBUG")
    c.expect(after=1)
    api_versions = struct.pack(">ihhih", 260, 18, 0, 1, 250) + b"x" * 250  # with a long client ID
    with connect(c) as connection, connection.makefile("rb") as responses:
        for _ in range(150):
            connection.sendall(api_versions * 100)
            for _ in range(100):
                responses.read(int.from_bytes(responses.read(4), "big"))
    c.expect("LogLinesDropped", after=1)
    c.cli("config alter --broker 1 --loggers --unset api")
    c.record(17)


@fires("UploadsStalled UploadsFallBehind CorruptRemoteReads")
def object_store(c: Cluster) -> None:
    c.open(1, "remote.log.storage.system.enable=true", f"remote.log.storage.url=file://{Path.cwd()}/store",
           "remote.log.manager.task.interval.ms=100", "remote.log.storage.cache.bytes=0")
    c.create("events", [[1]], "remote.storage.enable=true", "local.retention.ms=1000", "segment.bytes=1048576")
    c.produce("events", 1, 900_000)
    until(lambda: c.total("remote_size_bytes") and not c.total("partition_local_bytes"))
    c.expect(after=1)
    first = max(Path("store").rglob("*"), key=lambda file: file.stat().st_size)

    c.tolerated = {"WarningsRecur"}
    shutil.move("store", "unmounted")
    for _ in range(5):
        c.produce("events", 2, 900_000)
        until(lambda: c.total("remote_stalled_partitions"))
        c.record(15)
    c.expect("UploadsStalled UploadsFallBehind Blocked")
    shutil.move("unmounted", "store")
    until(lambda: not c.total("partition_local_bytes"))
    c.expect(after=1)

    intact = first.read_bytes()
    for damage in corrupt, Path.unlink:
        c.stop(1, cleanly=True)  # so that no copy stays in memory
        damage(first)
        c.start(1)
        c.spawn("consumer", *c.command("consume events -n 1"))
        until(lambda: c.total("last_error_timestamp_seconds", "tier.read_error"))
        c.expect("CorruptRemoteReads ErrorLogged", after=1)
        c.stop("consumer")
        first.write_bytes(intact)
        c.cli("consume events -n 1")
        until(lambda: not c.total("remote_stalled_partitions"))  # retention may have missed the object too
        c.expect(after=17)


@fires("")
def dashboard(c: Cluster) -> None:
    """Every query of the dashboard returns a number, and the labels of its legend, from a real Prometheus."""
    c.open(3)
    targets = [{"targets": [c.address(n, "metrics") for n in c.nodes]}]
    config = {"scrape_configs": [{"job_name": "barnabas", "scrape_interval": "1s", "static_configs": targets}]}
    Path("prometheus.yml").write_text(json.dumps(config))
    c.spawn("prometheus", "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series",
            f"--web.listen-address={c.address(0)}")
    c.produce("orders", 10)
    c.commit("billing", "orders")
    c.cli("topic trim orders --to 5 --yes")
    assert c.admin.delete_topics(["missing"])["missing"].exception()

    def has_data(target: dict[str, str]) -> bool:
        query = urllib.parse.quote(target["expr"].replace("$__rate_interval", "1m"))
        rows = json.loads(get(f"http://{c.address(0)}/api/v1/query?query={query}"))["data"]["result"]
        legend = {part.partition("}}")[0] for part in target["legendFormat"].split("{{")[1:]}
        return any(row["value"][1] != "NaN" and legend <= set(row["metric"]) for row in rows)

    def all_have_data() -> bool:
        c.produce("orders")
        panels = json.loads((PACKAGE / "dashboard.json").read_text())["panels"]
        if empty := [target["expr"] for panel in panels for target in panel["targets"] if not has_data(target)]:
            raise OSError(f"no data: {empty}")
        return True

    until(all_have_data)
    c.cli("group delete billing --yes")
    c.record()
