"""Measures barnabas chaos on a buggy and a correct variant of each service. It requires that

- the bug is found within the limit, with the right cause, in nine of ten runs;
- the printed command has at most three faults, and fails again in eight of ten runs;
- the correct variant passes every seed.
"""

import argparse
import os
import re
import shlex
import statistics
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import NamedTuple

from cases import CASES

VIOLATION = 6  # the exit code
MAX_FAULTS = 3
SEEDS_PER_FIND = 3
ROW = "{:36} {:>7} {:>7} {:>8} {:>8} {:>7} {:>9} {:>7} {:>8}  {}"


class Run(NamedTuple):
    """The outcome of one command."""

    code: int
    output: str
    seconds: float  # until the violation was printed, or else until the end


class Find(NamedTuple):
    """The outcome of one search for a bug."""

    is_found: bool
    is_named: bool
    seconds: float
    faults: int  # of the printed command; 0 if it only names a seed
    is_repeated: bool


def execute(command: list[str]) -> Run:
    """Runs barnabas chaos with a PostgreSQL schema of its own."""
    schema = f"run_{uuid.uuid4().hex}"
    subprocess.run(["psql", "-qc", f"create schema {schema}"], check=True)
    environment = {**os.environ, "PGOPTIONS": f"-c search_path={schema}"}
    start, output, seconds = time.monotonic(), "", 0.0
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as p:
        for line in p.stdout or []:
            output += line
            if " is violated: " in line:
                seconds = time.monotonic() - start
    return Run(p.returncode, output, seconds or time.monotonic() - start)


def chaos(name: str, variant: str, first_seed: int, seeds: int, reruns: int) -> Run:
    """Tests a variant of a case."""
    flags = f"--first-seed {first_seed} --seeds {seeds} --reruns {reruns} --report none --junit none".split()
    return execute([os.environ["BARNABAS"], "chaos", *CASES[name].flags, *flags, "--", *CASES[name].program, variant])


def show(title: str, run: Run) -> None:
    """Prints the output of a run."""
    print(f"== {title}: exit code {run.code}, {run.seconds:.0f} s\n{run.output}", file=sys.stderr, flush=True)


def find(name: str, number: int, options: argparse.Namespace) -> Find:
    """Tests the buggy variant, and then runs the command that the failure has printed."""
    run = chaos(name, CASES[name].buggy, options.first_seed + number * SEEDS_PER_FIND, SEEDS_PER_FIND, options.reruns)
    is_found = run.code == VIOLATION
    is_named = is_found and any(CASES[name].fix in line for line in re.findall("likely cause: .*", run.output))
    command = shlex.split(run.output.splitlines()[-1]) if is_found else []
    faults = command.count("--inject")
    is_small = 0 < faults <= MAX_FAULTS
    if options.verbose or not (is_named and is_small):
        show(f"{name}, buggy", run)
    if not is_small:
        return Find(is_found, is_named, run.seconds, faults, False)
    again = execute(command)
    if options.verbose or again.code != VIOLATION:
        show(f"{name}, printed command", again)
    return Find(is_found, is_named, run.seconds, faults, again.code == VIOLATION)


def count_verdicts(name: str, options: argparse.Namespace) -> tuple[int, int]:
    """Tests the correct variant, and returns the number of seeds that passed and that were violated."""
    passed = violated = done = 0
    while done < options.seeds:
        run = chaos(name, CASES[name].correct, options.first_seed + done, options.seeds - done, 0)
        if options.verbose or run.code != 0:
            show(f"{name}, correct", run)
        holds = len(re.findall(r"^seed \d+: .* holds: ", run.output, re.MULTILINE))
        passed, violated, done = passed + holds, violated + (run.code == VIOLATION), done + holds + 1
    return passed, violated


def report(name: str, finds: list[Find], verdicts: tuple[int, int], options: argparse.Namespace) -> bool:
    """Prints the row of a case, and returns whether it meets the requirements."""
    passed, violated = verdicts
    in_time = sum(f.is_named and f.seconds <= options.limit for f in finds)
    repeated = sum(f.is_repeated for f in finds)
    has_passed = passed == options.seeds or (options.busy and passed > 0 and violated == 0)
    is_ok = bool(in_time * 10 >= len(finds) * 9 and repeated * 10 >= len(finds) * 8 and has_passed)
    print(ROW.format(
        name, f"{sum(f.is_found for f in finds)}/{len(finds)}", sum(f.is_named for f in finds), in_time,
        round(statistics.median(f.seconds for f in finds)) if finds else "-", max((f.faults for f in finds), default=0),
        repeated, f"{passed}/{options.seeds}", violated, "ok" if is_ok else "FAILED",
    ), flush=True)
    return is_ok


def parse_options() -> argparse.Namespace:
    """Parses the command line."""
    parser = argparse.ArgumentParser("run", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", default=list(CASES), help="default: all")
    for flag, default, text in [
        ("--finds", 10, "runs of each buggy variant"),
        ("--seeds", 10, "seeds of each correct variant"),
        ("--limit", 60, "seconds within which a bug must be found"),
        ("--reruns", 8, "as for barnabas chaos"),
        ("--first-seed", 1, "each run gets seeds of its own from here on"),
        ("--jobs", 6, "concurrent runs, which mostly wait"),
    ]:
        parser.add_argument(flag, type=int, default=default, metavar="N", help=f"{text} (default {default})")
    parser.add_argument("--busy", action="store_true", help="keep all cores busy, and allow inconclusive seeds")
    parser.add_argument("--list", action="store_true", help="print the cases")
    parser.add_argument("--verbose", action="store_true", help="print the output of every run")
    options = parser.parse_args()
    if unknown := set(options.cases) - set(CASES):
        parser.error(f"unknown cases {sorted(unknown)}; see --list")
    if min(options.finds, options.seeds) < 0 or options.finds + options.seeds == 0 or options.jobs < 1:
        parser.error("want at least one find or seed, and one job")
    return options


def main() -> int:
    """Returns the exit code."""
    options = parse_options()
    if options.list:
        print("\n".join(options.cases))
        return 0
    print(ROW.format("case", "found", "named", "in time", "median s", "faults", "repeated", "passed", "violated", ""))
    with ExitStack() as stack:
        for _ in range((os.cpu_count() or 1) if options.busy else 0):
            spin = f"import os\nwhile os.getppid() == {os.getpid()}: pass"
            stack.callback(subprocess.Popen([sys.executable, "-c", spin]).kill)
        pool = ThreadPoolExecutor(options.jobs)
        stack.callback(pool.shutdown, cancel_futures=True)
        verdicts, finds = {}, {}
        for name in options.cases:
            verdicts[name] = pool.submit(count_verdicts, name, options)
            finds[name] = [pool.submit(find, name, number, options) for number in range(options.finds)]
        rows = [report(name, [f.result() for f in finds[name]], verdicts[name].result(), options) for name in finds]
    return 0 if all(rows) else 1


if __name__ == "__main__":
    sys.exit(main())
