"""Tests the installed wheel. .ci/parts/41-fixtures runs them outside the checkout."""

import ctypes
import json
import os
import re
import select
import signal
import subprocess
import sys
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import pytest

from pytest_barnabas import BarnabasError, Cluster

pytest_plugins = ["pytester"]


def cli(cluster: Cluster, *arguments: str, stdin: str = "") -> str:
    """Runs the barnabas that the wheel put beside the interpreter."""
    binary = str(Path(sys.executable).with_name("barnabas"))
    command = [binary, *arguments, "-b", cluster.bootstrap_servers]
    return subprocess.check_output(command, input=stdin, text=True)


@pytest.mark.barnabas(configs={"auto.create.topics.enable": False})
def test_configs(barnabas: Cluster) -> None:
    barnabas.create_topic("orders", partitions=2, configs={"retention.ms": 60000})
    described = cli(barnabas, "topic", "describe", "orders", "--output=json")
    topic = json.loads(described.splitlines()[0])
    assert (len(topic["partitions"]), topic["settings"]) == (2, {"retention.ms": "60000"})
    assert "auto.create.topics.enable" in cli(barnabas, "config", "describe", "--overrides")


@pytest.mark.barnabas(schema_registry=True)
def test_schema_registry(barnabas: Cluster) -> None:
    barnabas.restart(1)
    address = barnabas.schema_registry_url.removeprefix("http://")
    with closing(HTTPConnection(address, timeout=60)) as connection:
        connection.request("POST", "/subjects/s/versions", json.dumps({"schema": '"int"'}))
        assert json.load(connection.getresponse())["id"] == 1


def test_schema_registry_is_off_by_default(barnabas: Cluster) -> None:
    with pytest.raises(BarnabasError, match="schema_registry=True"):
        _ = barnabas.schema_registry_url


def test_records_survive_restarts(barnabas: Cluster) -> None:
    barnabas.create_topic("orders")
    for end in (barnabas.kill, barnabas.stop):
        cli(barnabas, "produce", "orders", stdin=end.__name__)
        end(1)
        with pytest.raises(BarnabasError, match="no broker is available"):
            barnabas.leader("orders")
        barnabas.restart(1)
    assert cli(barnabas, "consume", "orders", "-e").split() == ["kill", "stop"]
    assert "killed by an injected fault" in barnabas.log()
    assert "stopped by an injected fault" in barnabas.log()


@pytest.mark.barnabas(brokers=3, configs={"broker.session.timeout.ms": 3000})
@pytest.mark.parametrize("action", ["kill", "stop", "pause", "isolate"])
def test_leader_waits_for_the_failover(barnabas: Cluster, action: str) -> None:
    barnabas.create_topic("orders")
    old = barnabas.leader("orders")
    getattr(barnabas, action)(old)
    assert barnabas.leader("orders") in {1, 2, 3} - {old}
    # Only a controlled shutdown spares the controller from detecting the failure.
    detected = re.search(rf"(broker_unreachable|session_expired) broker={old} ", barnabas.log())
    assert bool(detected) == (action != "stop")
    barnabas.create_topic("payments", replication_factor=2)
    barnabas.resume(old)
    barnabas.stop(old)  # fails unless the broker is running


def test_own_requests_are_exempt_from_faults(barnabas: Cluster) -> None:
    fault = barnabas.inject("Metadata delay=1ms times=1")
    barnabas.create_topic("orders")
    assert barnabas.leader("orders") == 1
    assert (fault.matched, fault.happened) == (0, 0)
    cli(barnabas, "produce", "orders", stdin="one")
    assert (fault.matched, fault.happened) == (1, 1)
    barnabas.clear()
    with pytest.raises(BarnabasError, match="was cleared"):
        _ = fault.happened


def test_bad_input(barnabas: Cluster) -> None:
    barnabas.create_topic("orders")
    with pytest.raises(BarnabasError, match="the nearest is Produce"):
        barnabas.inject("Prodcue lose=response")
    with pytest.raises(BarnabasError, match="broker 2 does not exist"):
        barnabas.kill(2)
    with pytest.raises(BarnabasError, match="TOPIC_ALREADY_EXISTS"):
        barnabas.create_topic("orders")
    with pytest.raises(BarnabasError, match="has no partition 1"):
        barnabas.leader("orders", 1)
    with pytest.raises(BarnabasError, match="UNKNOWN_TOPIC_OR_PARTITION"):
        barnabas.leader("payments")
    barnabas.close()
    with pytest.raises(BarnabasError, match="closed"):
        barnabas.clear()


def test_failed_start(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    with pytest.raises(BarnabasError, match=r"(?s)did not start \(exit code 2\).*num\.partitons"):
        Cluster(configs={"num.partitons": 3})
    monkeypatch.setenv("BARNABAS_BINARY", str(tmp_path / "missing"))
    with pytest.raises(BarnabasError, match=r"cannot run .*missing"):
        Cluster()


def test_environment_is_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("BARNABAS_NUM_PARTITIONS", "invalid")
    monkeypatch.delenv("HOME", raising=False)
    monkeypatch.delenv("PATH")
    with Cluster() as cluster:
        cluster.clear()


def test_crash_is_reported(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    cluster = Cluster()
    cluster._process._child.kill()
    cluster._process._child.wait()
    with pytest.raises(BarnabasError, match="did not respond"):
        cluster.clear()
    with pytest.raises(BarnabasError, match=r"(?s)exited during the test.*ready in"):
        cluster.close()


def test_failure_report_has_the_log(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("def test_fails(barnabas): assert False")
    result = pytester.runpytest_subprocess("--strict-markers")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*Captured log of barnabas*", "ready in *"])


# The forked child outlives its parent, until the test closes its stdin.
PARENT = """
import os, sys
from pytest_barnabas import Cluster
cluster = Cluster(3)
cluster.pause(2)
if os.fork():
    print(cluster._process._child.pid, flush=True)
sys.stdin.read()
os._exit(0)
"""


def test_broker_exits_when_its_parent_is_killed(tmp_path: Path) -> None:
    with subprocess.Popen(
        [sys.executable, "-c", PARENT],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        env=os.environ | {"TMPDIR": str(tmp_path)},
    ) as parent:
        assert parent.stdout
        pid = int(parent.stdout.readline())
        # Portable builds of Python lack os.pidfd_open.
        broker = ctypes.CDLL(None, use_errno=True).pidfd_open(pid, 0)
        assert broker >= 0, os.strerror(ctypes.get_errno())
        assert list(tmp_path.iterdir())
        parent.kill()
        exited, _, _ = select.select([broker], [], [], 30)
        if not exited:
            os.kill(pid, signal.SIGKILL)
        os.close(broker)
    assert exited
    assert not list(tmp_path.iterdir())
