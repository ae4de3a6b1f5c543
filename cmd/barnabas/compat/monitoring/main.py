"""Runs the named scenarios, or all. It must run in namespaces of its own, which ./run provides."""

import os
import subprocess
import sys
import time
import traceback
from pathlib import Path

from cluster import Cluster
from scenarios import SCENARIOS


def passes(name: str, directory: Path) -> bool:
    directory.mkdir()
    os.chdir(directory)
    started, c = time.monotonic(), Cluster()
    scenario, alerts = SCENARIOS[name]
    try:
        scenario(c)
        c.expect()  # every alert has resolved
        assert set(alerts) <= c.expected, f"the scenario does not fire {set(alerts) - c.expected}"
    except Exception:  # noqa: BLE001 (the other scenarios still run)
        subprocess.run("tail -n 8 ./*.log | cut -c 1-300", shell=True, check=False)
        print(f"{traceback.format_exc()}FAILED: {name}", flush=True)
        return False
    finally:
        c.close()
    print(f"ok: {name} ({time.monotonic() - started:.0f} s):", *sorted(c.expected), flush=True)
    return True


if unknown := set(sys.argv[1:]) - set(SCENARIOS):
    sys.exit(f"unknown scenarios {sorted(unknown)}: want some of {list(SCENARIOS)}")
root = Path.cwd()
results = [passes(name, root / name) for name in sys.argv[1:] or SCENARIOS]
os._exit(0 if all(results) else 1)  # the clients would wait for brokers that are gone
