"""Runs three loads against five brokers under random faults.

usage: main.py SECONDS SEED

The script "run" starts it in new namespaces, in a directory with the binaries. The loads are barnabas
stress, librdkafka's transactions, and topics that are deleted and created again. Clients reach every
running broker: only the links between brokers lose packets.

The first violation or unexpected exit of a broker ends the run. A pass also requires that each kind
of fault has struck, that each load has progressed after the last fault, and that all replicas agree.
"""
import logging
import os
import queue
import signal
import sys
import threading
import time

from cluster import NODES, Broker, await_success
from faults import Faults
from network import Network
from stress import Stress
from tasks import STEP_SECONDS, failures, log, spawn
from topics import RecreatedTopics
from transactions import Transactions

# Each step has its own limit. This one ends a run that hangs elsewhere.
MAX_EXTRA_SECONDS = 6 * STEP_SECONDS


def run(seconds: int, seed: str) -> None:
    network = Network()
    network.create(NODES)
    brokers = [Broker(node, network) for node in NODES]
    for broker in brokers:
        broker.start()
    for broker in brokers:
        broker.await_ready()
    await_success("cluster", "status")

    healed = threading.Event()
    loads: dict[str, Transactions | RecreatedTopics | Stress] = {
        "transactions": Transactions(seed, healed),
        "recreated topics": RecreatedTopics(seed, healed),
        "stress": Stress(),
    }
    for load in loads.values():
        load.start()
    log(f"injecting faults for {seconds} s, with seed {seed}")
    faults = Faults(seed, network, brokers)
    faults.run(seconds)
    log("all faults have ended")
    healed.set()

    await_success("cluster", "status")
    for name, load in loads.items():
        log(f"{name}: {load.finish()}")
    await_success("cluster", "verify")
    log(f"faults: {faults.check_coverage()}")


def main() -> int:
    seconds, seed = int(sys.argv[1]), sys.argv[2]
    logging.Formatter.converter = time.gmtime
    logging.basicConfig(filename="clients.log", level=logging.INFO, format="%(asctime)s %(message)s")
    for number in (signal.SIGINT, signal.SIGTERM):  # the first process of a namespace has no default action
        signal.signal(number, lambda *_: failures.put("interrupted"))
    deadline = time.monotonic() + seconds + MAX_EXTRA_SECONDS
    runner = spawn("run", lambda: run(seconds, seed))
    while runner.is_alive() or not failures.empty():
        if time.monotonic() > deadline:
            failures.put(f"the run has not ended {MAX_EXTRA_SECONDS} s after its faults")
        try:
            log(f"FAILED with seed {seed}: {failures.get(timeout=1)}")
        except queue.Empty:
            continue
        return 1
    log(f"passed with seed {seed}")
    return 0


if __name__ == "__main__":
    os._exit(main())  # without waiting for the clients; the kernel ends all other processes
