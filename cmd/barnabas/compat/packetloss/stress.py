"""A process of barnabas stress, with all its workloads."""
import json
import signal
import subprocess
from pathlib import Path

from cluster import SERVERS
from tasks import STEP_SECONDS, Failure, spawn, wait_until

RECORDS_PER_SECOND = 20
LOG, RESULT = Path("stress.log"), Path("stress.json")


class Stress:
    def start(self) -> None:
        command = [
            "./barnabas", "stress", "-b", SERVERS, "--duration=0", f"--rate={RECORDS_PER_SECOND}",
            f"--timeout={STEP_SECONDS}s", "--keep", "--json", "--junit=none",
        ]
        with LOG.open("w") as progress, RESULT.open("w") as result:
            self.process = subprocess.Popen(command, stdout=result, stderr=progress)
        self.is_stopping = False
        spawn("barnabas stress", self.watch)
        wait_until(lambda: "running " in LOG.read_text(), lambda: f"barnabas stress has not started: {LOG.read_text()}")

    def watch(self) -> None:
        code = self.process.wait()
        if not self.is_stopping:
            raise Failure(f"exited early with code {code}:\n{LOG.read_text()}")

    def finish(self) -> str:
        """Ends the load, and returns the counts. The command itself requires new progress."""
        self.is_stopping = True
        self.process.send_signal(signal.SIGINT)
        code = self.process.wait()
        if not RESULT.stat().st_size:
            raise Failure(f"barnabas stress exited with code {code}:\n{LOG.read_text()}")
        result = json.loads(RESULT.read_text())
        if code != 0 or result["omitted_workloads"]:
            details = {key: result.get(key) for key in ("verdict", "notes", "stalls", "omitted_workloads", "anomalies")}
            details["first violations"] = result["violations"][:3]
            raise Failure(f"barnabas stress exited with code {code}: {json.dumps(details, indent=2)}")
        counts = ("acknowledged_records", "committed_transactions", "offset_commits", "leader_changes", "isr_shrinks")
        return ", ".join(f"{key} {result[key]}" for key in counts)
