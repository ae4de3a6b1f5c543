"""Evaluates the unchanged sample alerts on recorded scrapes, in promtool's virtual time."""

import json
import os
import re
import subprocess
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[2] / "package"
RULES = Path(os.environ.get("RULES") or PACKAGE / "alerts.yml")

Scrape = dict[str, float]  # by series


def values(series: str, minutes: list[Scrape]) -> str:
    samples = [minute.get(series) for minute in minutes]
    if "_timestamp_seconds{" in series:  # an event happens in the minute that first shows it
        samples = [None if value is None else 60 * samples.index(value) for value in samples]
    return " ".join("stale" if value is None else f"{value:f}" for value in samples)


def firing(minutes: list[Scrape], ever: bool = False) -> list[dict[str, str]]:
    """Returns the labels of the alerts that fire in the last minute, or in any."""
    used = set(re.findall(r"\w+", RULES.read_text()))
    names = [name for name in set().union(*minutes) if name.partition("{")[0] in used]
    query = 'ALERTS{alertstate="firing"}'
    if ever:
        query = f"max_over_time({query}[1d])"
    test = {
        "interval": "1m",
        "input_series": [{"series": name, "values": values(name, minutes)} for name in names],
        "promql_expr_test": [{"expr": query, "eval_time": f"{len(minutes) - 1}m"}],
    }
    Path("test.yml").write_text(json.dumps({"rule_files": [str(RULES)], "tests": [test]}))
    # The test expects no alert, so promtool prints those that fire.
    result = subprocess.run(["promtool", "test", "rules", "test.yml"], text=True, capture_output=True, check=False)
    output = result.stdout + result.stderr
    alerts = re.findall(r"\{(.*?)\}", output.partition("got:")[2])
    assert result.returncode == 0 or alerts, output
    return [dict(re.findall(r'(\w+)="([^"]*)"', labels)) for labels in alerts]
