"""Runs barnabas chaos as a test."""

import os
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence

from pytest_barnabas._process import BarnabasError, _find_binary

_VIOLATION = 6  # the exit code

type _Word = str | int | os.PathLike[str]


def chaos(*program: str | os.PathLike[str], **flags: _Word | Sequence[_Word]) -> str:
    """Runs a program under faults, and returns the report of `barnabas chaos`.

    Each keyword is a flag: `trust_baseline=True` is `--trust-baseline`, and a list repeats its
    flag. A violation raises AssertionError, and an inconclusive run raises BarnabasError.
    """
    __tracebackhide__ = True
    binary = _find_binary()
    command = [binary, "chaos", "--junit=none", *_format(flags), "--", *program]
    with tempfile.TemporaryFile() as log:
        try:
            child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        except OSError as error:
            raise BarnabasError(
                f"cannot run {binary}: {error.strerror}; set BARNABAS_BINARY to a barnabas binary"
            ) from None
        with child:
            try:
                code = child.wait()
            finally:
                child.terminate()  # after a timeout or Ctrl-C; it then ends the program too
        log.seek(0)
        report = log.read().decode(errors="replace")
    if code == _VIOLATION:
        cause = report.partition("likely cause: ")[2].partition("\n")[0]
        raise AssertionError(f"{cause or 'a guarantee is violated'}\n\n{report}")
    if code != 0:
        raise BarnabasError(f"barnabas chaos has no verdict (exit code {code}):\n{report}")
    return report


def _format(flags: Mapping[str, _Word | Sequence[_Word]]) -> Iterator[str]:
    for name, given in flags.items():
        for value in [given] if isinstance(given, str | int | os.PathLike) else given:
            text = os.fspath(value) if isinstance(value, os.PathLike) else value
            yield f"--{name.replace('_', '-')}={text}"
