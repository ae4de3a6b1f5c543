"""The random faults: packet loss on up to two links, and one broker at a time that is down."""
import collections
import itertools
import random
import signal
import threading
import time
from collections.abc import Iterator
from functools import partial

from cluster import NODES, Broker
from network import Network
from tasks import Failure, log, spawn

ONE_WAY, BOTH_WAYS, PARTIAL = "one-way outage", "outage", "partial loss"
KILL, RESTART = "kill", "clean restart"
LINK_FAULTS = (ONE_WAY, BOTH_WAYS, BOTH_WAYS, BOTH_WAYS, PARTIAL)
PROCESS_FAULTS = {KILL: signal.SIGKILL, RESTART: signal.SIGTERM}
CONCURRENT_LINK_FAULTS = 2
# Linux retransmits about 3, 6 and 13 seconds after a send. Most faults end between those times, so
# that the retry of a request that has timed out can overtake the first copy.
LOSS_SECONDS = ((1, 40), (3, 7), (7, 14), (7, 14), (7, 14))


def shuffled_forever(rng: random.Random, kinds: tuple[str, ...]) -> Iterator[str]:
    """Repeats the kinds in random orders, so that even a short run has each."""
    while True:
        yield from rng.sample(kinds, len(kinds))


class Faults:
    def __init__(self, seed: str, network: Network, brokers: list[Broker]) -> None:
        self.seed, self.network, self.brokers = seed, network, brokers
        self.stopping = threading.Event()
        self.struck: list[str] = []  # the kind of each fault that had an effect

    def run(self, seconds: float) -> None:
        """Injects faults for that long, and returns once all have ended."""
        threads = [spawn("faults", partial(self.drop_packets, f"loss{n}")) for n in range(CONCURRENT_LINK_FAULTS)]
        threads.append(spawn("faults", self.restart_brokers))
        time.sleep(seconds)
        self.stopping.set()
        for thread in threads:
            thread.join()

    def drop_packets(self, name: str) -> None:
        rng = random.Random(f"{self.seed} {name}")
        for kind in shuffled_forever(rng, LINK_FAULTS):
            if self.stopping.wait(rng.uniform(1, 10)):
                return
            a, b = rng.choice(list(itertools.permutations(NODES, 2)))
            seconds = rng.uniform(*rng.choice(LOSS_SECONDS))
            percent = rng.randint(30, 90) if kind == PARTIAL else 100
            directions = [(a, b)] if kind == ONE_WAY else [(a, b), (b, a)]
            link = f"{a} {'->' if kind == ONE_WAY else '<->'} {b}"
            with self.network.drop(name, directions, percent) as loss:
                log(f"link {link}: dropping {percent}% for {seconds:.1f} s")
                self.stopping.wait(seconds)
            log(f"link {link}: healed, {loss.dropped_packets} packets dropped")
            if loss.dropped_packets:
                self.struck.append(kind)

    def restart_brokers(self) -> None:
        rng = random.Random(f"{self.seed} processes")
        for kind in shuffled_forever(rng, tuple(PROCESS_FAULTS)):
            if self.stopping.wait(rng.uniform(20, 60)):
                return
            broker, seconds = rng.choice(self.brokers), rng.uniform(0, 20)
            log(f"broker {broker.node}: {kind}, down for {seconds:.1f} s")
            broker.stop(PROCESS_FAULTS[kind])
            self.stopping.wait(seconds)
            broker.start()
            broker.await_ready()
            log(f"broker {broker.node}: ready")
            self.struck.append(kind)

    def check_coverage(self) -> str:
        """Fails unless each kind of fault has struck, and returns their counts."""
        counts = collections.Counter(self.struck)
        missing = sorted({*LINK_FAULTS, *PROCESS_FAULTS} - set(counts))
        if missing:
            raise Failure(f"inconclusive: the run was too short for these faults: {', '.join(missing)}")
        return ", ".join(f"{kind} {count}" for kind, count in sorted(counts.items()))
