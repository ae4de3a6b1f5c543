"""Runs barnabas start --attached, which stops when its stdin is closed."""

import contextlib
import importlib.metadata
import json
import os
import subprocess
import tempfile
import threading
import weakref
from collections.abc import Sequence
from typing import IO

# Bounds a startup, a shutdown or a request, in seconds. Only failing tests reach it.
TIMEOUT = 120

# A forked child must close its copies of these pipes, or it would keep the brokers alive.
_stdin_pipes: weakref.WeakSet[IO[bytes]] = weakref.WeakSet()


def _close_stdin_pipes() -> None:
    for pipe in _stdin_pipes:
        pipe.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_stdin_pipes)


class BarnabasError(Exception):
    """The broker did not start, exited unexpectedly, or rejected a request."""


def _find_binary() -> str:
    if binary := os.environ.get("BARNABAS_BINARY"):
        return binary
    with contextlib.suppress(importlib.metadata.PackageNotFoundError):
        for file in importlib.metadata.files("pytest-barnabas") or []:
            if file.name in ("barnabas", "barnabas.exe") and os.path.exists(str(file.locate())):
                return str(file.locate())
    return "barnabas"  # on the PATH


class Process:
    """One process, with all brokers of a cluster. The constructor returns when they are ready."""

    def __init__(self, flags: Sequence[str]) -> None:
        binary = _find_binary()
        self._final_log: str | None = None  # set by close
        self._log = tempfile.TemporaryFile("a+b", buffering=0)  # noqa: SIM115  # see close
        try:
            self._child = subprocess.Popen(
                [binary, "start", "--attached", "--dev", "--faults", "--console=off", *flags],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self._log,
                bufsize=0,
                # The broker would read these variables as configs.
                env={k: v for k, v in os.environ.items() if not k.startswith("BARNABAS_")},
            )
        except OSError as error:
            self._log.close()
            raise BarnabasError(
                f"cannot run {binary}: {error.strerror}; set BARNABAS_BINARY to a barnabas binary"
            ) from None
        try:
            ready = json.loads(self._read_ready_line())
            self.bootstrap_servers: str = ready["bootstrap_servers"]
            self.schema_registry_url: str | None = ready.get("schema_registry_url")
            self.api_address: str = ready["faults"]["address"]
            self.api_token: str = ready["faults"]["token"]
        except ValueError, LookupError, TypeError:
            self._stop()
            raise self.failure(f"{binary} did not start") from None
        except BaseException:
            self._stop()
            raise

    def _read_ready_line(self) -> bytes:
        stdin, stdout = self._child.stdin, self._child.stdout
        assert stdin is not None
        assert stdout is not None
        _stdin_pipes.add(stdin)
        watchdog = threading.Timer(TIMEOUT, self._child.kill)
        watchdog.start()
        try:
            with stdout:
                return stdout.readline()
        finally:
            watchdog.cancel()

    @property
    def is_closed(self) -> bool:
        return self._final_log is not None

    def log(self) -> str:
        if self._final_log is not None:
            return self._final_log
        self._log.seek(0)
        return self._log.read().decode(errors="replace")

    def failure(self, problem: str) -> BarnabasError:
        """Returns an error with the exit code, if there is one, and the log."""
        code = self._child.poll()
        status = "" if code is None else f" (exit code {code})"
        return BarnabasError(f"{problem}{status}; its log:\n{self.log()}")

    def close(self) -> None:
        if self.is_closed:
            return
        has_failed = bool(self._child.poll())  # Ctrl-C stops the broker too, with exit code 0
        self._stop()
        if has_failed:
            raise self.failure("barnabas exited during the test")

    def _stop(self) -> None:
        assert self._child.stdin is not None
        self._child.stdin.close()
        try:
            self._child.wait(TIMEOUT)
        except subprocess.TimeoutExpired:
            self._child.kill()
            self._child.wait()
        self._final_log = self.log()
        self._log.close()
