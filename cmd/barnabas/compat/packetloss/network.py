"""A bridge in the clients' network namespace, and a namespace behind it for each broker."""
import contextlib
import json
import subprocess
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

SUBNET = "192.0.2"
CLIENT_HOST = 100


def address_of(host: int) -> str:
    return f"{SUBNET}.{host}"


def run(*command: str, script: str = "") -> str:
    return subprocess.run(command, input=script, check=True, text=True, stdout=subprocess.PIPE).stdout


@dataclass
class Loss:
    """The result of a packet filter, once it is removed."""

    dropped_packets: int = 0


@dataclass
class Network:
    # A process holds each namespace, so that a killed broker's sockets keep retransmitting, as on a
    # real machine.
    holders: dict[int, subprocess.Popen[bytes]] = field(default_factory=dict)

    def create(self, nodes: Iterable[int]) -> None:
        if [link["ifname"] for link in json.loads(run("ip", "-json", "link"))] != ["lo"]:
            raise RuntimeError("this is not a new network namespace; use the script run")
        run("ip", "-batch", "-", script=f"""
            link set lo up
            link add name switch up type bridge
            address add {address_of(CLIENT_HOST)}/24 dev switch
        """)
        for node in nodes:
            command = ["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"]
            holder = subprocess.Popen(command, stdout=subprocess.PIPE)
            if not holder.stdout or not holder.stdout.readline():
                raise RuntimeError(f"the namespace of broker {node} was not created")
            self.holders[node] = holder
            run("ip", "-batch", "-", script=f"""
                link add name port{node} type veth peer name eth0 netns {holder.pid}
                link set port{node} master switch up
            """)
            run(*self.enter(node), "ip", "-batch", "-", script=f"""
                link set lo up
                address add {address_of(node)}/24 dev eth0
                link set eth0 up
            """)

    def enter(self, node: int) -> list[str]:
        """Returns the prefix that runs a command in a broker's namespace."""
        return ["nsenter", f"--net=/proc/{self.holders[node].pid}/ns/net"]

    @contextlib.contextmanager
    def drop(self, table: str, directions: list[tuple[int, int]], percent: int) -> Iterator[Loss]:
        """Drops a percentage of the TCP packets from each source to its destination.

        The bridge drops them, so the sender's kernel sees no error and backs off. ARP still works.
        """
        rules = "".join(
            f"ip saddr {address_of(source)} ip daddr {address_of(destination)} ip protocol tcp "
            f"numgen random mod 100 <= {percent - 1} counter name dropped drop\n"
            for source, destination in directions
        )
        run("nft", "-f", "-", script=f"""table bridge {table} {{
            counter dropped {{}}
            chain links {{
                type filter hook forward priority 0
                {rules}
            }}
        }}\n""")
        loss = Loss()
        yield loss
        listing = json.loads(run("nft", "--json", "list", "counter", "bridge", table, "dropped"))
        run("nft", "delete", "table", "bridge", table)
        loss.dropped_packets = listing["nftables"][-1]["counter"]["packets"]
