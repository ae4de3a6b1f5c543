"""Five broker processes with default timeouts. The first three are also the controllers."""
import io
import signal
import socket
import struct
import subprocess
import uuid
from pathlib import Path

from network import Network, address_of
from tasks import STEP_SECONDS, Failure, spawn, wait_until

NODES = (1, 2, 3, 4, 5)
VOTERS = (1, 2, 3)
PORT, CONTROLLER_PORT = 9092, 9093
SERVERS = ",".join(f"{address_of(node)}:{PORT}" for node in NODES)
MIN_ISR = 2
REPLICAS = 3


def configs_of(node: int) -> dict[str, object]:
    host, is_voter = address_of(node), node in VOTERS
    return {
        "node.id": node,
        "process.roles": "broker,controller" if is_voter else "broker",
        "listeners": f"PLAINTEXT://{host}:{PORT}" + (f",CONTROLLER://{host}:{CONTROLLER_PORT}" if is_voter else ""),
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": ",".join(f"{voter}@{address_of(voter)}:{CONTROLLER_PORT}" for voter in VOTERS),
        "min.insync.replicas": MIN_ISR,
        "auto.create.topics.enable": "false",
        "offsets.topic.num.partitions": len(NODES),
        "share.coordinator.state.topic.num.partitions": len(NODES),
        "transaction.state.log.num.partitions": 2 * len(NODES),
    }


class Broker:
    def __init__(self, node: int, network: Network) -> None:
        self.node, self.network = node, network
        self.ready_file = Path(f"broker-{node}.ready")
        self.process: subprocess.Popen[bytes] | None = None  # None once a stop has begun

    def start(self) -> None:
        """Starts the process. If it exits before stop is called, the run fails."""
        self.ready_file.unlink(missing_ok=True)
        command = [
            *self.network.enter(self.node), "./broker", "start", f"--data=data-{self.node}",
            f"--ready-file={self.ready_file}", *(f"--set={k}={v}" for k, v in configs_of(self.node).items()),
        ]
        with open(f"broker-{self.node}.log", "a") as output:
            process = self.process = subprocess.Popen(command, stdout=output, stderr=output)

        def watch() -> None:
            code = process.wait()
            if self.process is process:
                raise Failure(f"exited unexpectedly with code {code}:\n{self.last_lines()}")

        spawn(f"broker {self.node}", watch)

    def await_ready(self) -> None:
        wait_until(self.ready_file.exists, lambda: f"broker {self.node} is not ready:\n{self.last_lines()}")

    def stop(self, how: signal.Signals) -> None:
        process, self.process = self.process, None
        assert process, f"broker {self.node} is not running"
        process.send_signal(how)
        try:
            code = process.wait(STEP_SECONDS)
        except subprocess.TimeoutExpired:
            raise Failure(f"broker {self.node} still runs {STEP_SECONDS} s after {how.name}") from None
        wanted = -how if how == signal.SIGKILL else 0
        if code != wanted:
            raise Failure(f"exit code of broker {self.node} after {how.name}: got {code}, want {wanted}\n"
                          f"{self.last_lines()}")

    def last_lines(self) -> str:
        return "\n".join(Path(f"broker-{self.node}.log").read_text(errors="replace").splitlines()[-20:])


def await_success(*arguments: str) -> str:
    """Repeats a barnabas command until it succeeds, and returns its output."""
    output = ""

    def succeeds() -> bool:
        nonlocal output
        result = subprocess.run(["./barnabas", *arguments, "-b", SERVERS], check=False, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=STEP_SECONDS)
        output = result.stdout
        return result.returncode == 0

    wait_until(succeeds, lambda: f"barnabas {' '.join(arguments)} fails:\n{output}")
    return output


NO_TOPIC = uuid.UUID(int=0)


def topic_ids(topic: str) -> list[uuid.UUID]:
    """Returns the topic's ID, or NO_TOPIC, according to each broker that responds.

    librdkafka cannot send a Metadata request to a given broker.
    """
    ids = []
    for node in NODES:
        try:
            ids.append(_request_topic_id(node, topic))
        except (OSError, EOFError):
            continue
    return ids


def _request_topic_id(node: int, topic: str) -> uuid.UUID:
    # Metadata v12. All compact lengths are below 128, so each takes one byte.
    header = struct.pack(">hhihB", 3, 12, 0, -1, 0)
    request = header + b"\x02" + NO_TOPIC.bytes + bytes([len(topic) + 1]) + topic.encode() + bytes(4)
    with socket.create_connection((address_of(node), PORT), 10) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">i", len(request)) + request)
        response = io.BytesIO(_read(stream, int.from_bytes(_read(stream, 4), "big")))

    def skip_string() -> None:
        _read(response, max(0, _read(response, 1)[0] - 1))

    _read(response, 9)  # correlation ID, tags, throttle time
    for _ in range(_read(response, 1)[0] - 1):  # brokers
        _read(response, 4)  # ID
        skip_string()  # host
        _read(response, 4)  # port
        skip_string()  # rack
        _read(response, 1)  # tags
    skip_string()  # cluster ID
    _read(response, 7)  # controller ID, number of topics, error code
    skip_string()  # topic name
    return uuid.UUID(bytes=_read(response, 16))


def _read(stream: io.BufferedIOBase, size: int) -> bytes:
    data = stream.read(size)
    if len(data) < size:
        raise EOFError
    return data
