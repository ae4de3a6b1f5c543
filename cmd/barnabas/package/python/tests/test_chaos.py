"""Tests chaos with the README's buggy service, whose binary BILLING names."""

import os

import pytest

from pytest_barnabas import BarnabasError, chaos


def test_a_violation_begins_with_its_cause() -> None:
    with pytest.raises(AssertionError, match=r"^.* lost: .* Commit after the writes"):
        chaos(os.environ["BILLING"], input="orders", output="invoices", reruns=0, report="none")


def test_a_wrong_setup_is_no_violation() -> None:
    with pytest.raises(BarnabasError, match="exited before any fault"):
        chaos("false", input="orders", output=["invoices", "dead"], trust_baseline=True)
    with pytest.raises(BarnabasError, match="--no-such-flag"):
        chaos("false", no_such_flag=1)
