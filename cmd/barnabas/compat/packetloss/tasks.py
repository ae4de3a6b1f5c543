"""Threads whose first failure ends the run, and the log of the run."""
import logging
import queue
import threading
import time
import traceback
from collections.abc import Callable

# How long a step may take while no fault is active. It is far above what a broker needs, so that a
# busy machine causes no failure.
STEP_SECONDS = 300

_began = time.monotonic()
failures: queue.SimpleQueue[str] = queue.SimpleQueue()


class Failure(Exception):
    """The cluster has broken a guarantee, or the run lacks the evidence for a pass."""


def log(text: str) -> None:
    """Prints a line with the time in UTC, and adds it to the clients' log."""
    print(f"{time.strftime('%H:%M:%S', time.gmtime())} {time.monotonic() - _began:6.1f}s {text}\n", end="", flush=True)
    logging.getLogger("run").info("%s", text)


def spawn(name: str, task: Callable[[], None]) -> threading.Thread:
    """Runs a task in a thread. An exception is added to failures."""
    def run() -> None:
        try:
            task()
        except Failure as failure:
            failures.put(f"{name}: {failure}")
        except Exception:  # noqa: BLE001 (the main thread reports it)
            failures.put(f"{name}: {traceback.format_exc()}")

    thread = threading.Thread(target=run, name=name, daemon=True)
    thread.start()
    return thread


def wait_until(condition: Callable[[], bool], describe: Callable[[], str]) -> None:
    """Polls a condition for STEP_SECONDS, and then fails with the description."""
    deadline = time.monotonic() + STEP_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"after {STEP_SECONDS} s: {describe()}")
        time.sleep(1)
