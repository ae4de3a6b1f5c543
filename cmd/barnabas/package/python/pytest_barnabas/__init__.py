"""A Kafka-compatible broker or cluster with fault injection, as the pytest fixture `barnabas`."""

from pytest_barnabas._chaos import chaos
from pytest_barnabas._cluster import Cluster, Fault
from pytest_barnabas._process import BarnabasError

__all__ = ["BarnabasError", "Cluster", "Fault", "chaos"]
