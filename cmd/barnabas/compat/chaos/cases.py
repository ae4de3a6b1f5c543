"""The commands that test each service, and the fix that a failure must name."""

import os
import shlex
import sys
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).parent


class Case(NamedTuple):
    """A service whose last argument selects the buggy or the correct variant."""

    program: list[str]
    flags: list[str]
    fix: str
    buggy: str = "buggy"
    correct: str = "correct"


EARLY_COMMIT = "Commit after the writes are acknowledged"
# A kill or a zombie can expose such a bug, and the advice for both ends like this.
SEPARATE_COMMIT = ", or make the writes idempotent"
EARLY_RESPONSE = "Respond to the caller, or remove the outbox row, after the send is acknowledged"

TOPICS = ["--input", "orders", "--output", "invoices"]
ONCE = ["--expect", "exactly-once"]
BY_ID = ["--match", "json:id"]
# The brokers cannot tell whether these services still hold an input, so a loss would take all of --timeout.
PROMPT = ["--max-delay", "10s"]

LEDGER_COLUMNS = "entry text primary key, id text, part int, position int"
SINK = [
    "--input", "orders", *ONCE, "--duration", "15s",  # keeps the gate short if a busy machine slows the start
    "--setup", f"psql -c 'drop table if exists ledger; create table ledger ({LEDGER_COLUMNS})'",
    "--output-command", "psql -Atc 'select id from ledger'",
]
OUTBOX = [
    "--output", "invoices", "--rate", "5", *PROMPT,
    "--setup", "psql -c 'drop table if exists outbox; create table outbox (id text)'",
    "--input-command", """psql -c "insert into outbox values ('$BARNABAS_ID')" """,
]
HTTP = [
    "--output", "invoices", "--rate", "5", "--instances", "1", *BY_ID, *PROMPT,
    "--input-command",
    'curl -sS --fail --max-time 10 --data-binary @- --unix-socket "$BARNABAS_STATE_DIR/socket" http://localhost/',
]
SCHEMA = (
    r'{"schema": "{\"type\": \"record\", \"name\": \"Order\", \"fields\": '
    r'[{\"name\": \"id\", \"type\": \"string\"}, {\"name\": \"number\", \"type\": \"long\"}]}"}'
)
AVRO = [
    *TOPICS, *BY_ID, "--schema-registry",
    "--setup", f"curl -sS --fail --json '{SCHEMA}' $SCHEMA_REGISTRY_URL/subjects/orders-value/versions", *PROMPT,
]

JAVA = [*shlex.split(os.environ.get("SERVICE_JAVA", "java")), "Service"]
SHAPES = {"python": [sys.executable, str(HERE / "shapes.py")], "javascript": ["node", str(HERE / "shapes.js")]}
TOTALS = ["--input", "orders", "--output", "totals", "--check", shlex.join([*SHAPES["python"], "check-totals"])]

CASES = {
    f"{language}/{shape}": Case([*SHAPES[language], shape], flags, fix)
    for language, shape, flags, fix in [
        ("python", "filter", [*TOPICS, "--trust-baseline"], EARLY_COMMIT),
        ("python", "fan-out", [*TOPICS, "--output", "parcels"], EARLY_COMMIT),
        ("python", "dead-letters", [*TOPICS, "--output", "dead"], EARLY_COMMIT),
        ("python", "retry-topic", [*TOPICS, "--topic", "retry"], EARLY_COMMIT),
        ("python", "avro", AVRO, EARLY_COMMIT),
        ("python", "auto-commit", TOPICS, EARLY_COMMIT),
        ("python", "weak-acks", TOPICS, "Set acks to all"),
        ("python", "failed-sends", TOPICS, "Check the result of every send"),
        ("python", "worker-pool", TOPICS, "commit only up to the first unfinished record"),
        ("python", "stored-offsets", SINK, "Nothing fences that write"),
        ("python", "sink", SINK, SEPARATE_COMMIT),
        ("python", "redeliveries", [*SINK, "--faults", "all"], "Deduplicate by ID"),
        ("python", "http", HTTP, EARLY_RESPONSE),
        ("python", "totals", [*TOTALS, *PROMPT], SEPARATE_COMMIT),
        ("javascript", "unawaited-send", TOPICS, EARLY_COMMIT),
        ("javascript", "outbox", OUTBOX, EARLY_RESPONSE),
    ]
} | {
    f"{language}/{bug}": Case(program, [*TOPICS, *flags], fix, bug, correct)
    for language, program in [("python", [sys.executable, str(HERE / "service.py")]), ("java", JAVA)]
    for bug, correct, flags, fix in [
        ("commit-before-produce", "at-least-once", ["--expect", "ordered", *BY_ID], EARLY_COMMIT),
        # Without transactions, any kill or rebalance duplicates records, even with idempotence.
        ("non-idempotent", "at-least-once", [*ONCE, "--faults", "requests", "--instances", "1"], "enable.idempotence"),
        ("offsets-outside-transaction", "exactly-once", ONCE, SEPARATE_COMMIT),
        ("read-uncommitted", "exactly-once", ["--expect", "exactly-once,ordered", *BY_ID], "isolation.level"),
    ]
} | {
    "python/no-generation": Case(
        [sys.executable, str(HERE / "service.py")], [*TOPICS, *ONCE], "group metadata", "no-generation", "exactly-once"),
}
