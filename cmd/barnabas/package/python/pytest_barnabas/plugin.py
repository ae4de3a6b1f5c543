"""The fixture, its marker, and the broker's log in failure reports."""

from collections.abc import Generator, Iterator

import pytest

from pytest_barnabas._cluster import Cluster


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers",
        "barnabas(brokers=1, configs=None, schema_registry=False): "
        "the cluster of the barnabas fixture",
    )


@pytest.fixture
def barnabas(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new broker for this test, or a cluster with @pytest.mark.barnabas(brokers=3)."""
    marker = request.node.get_closest_marker("barnabas")
    with Cluster(*marker.args, **marker.kwargs) if marker else Cluster() as cluster:
        yield cluster


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.failed and isinstance(item, pytest.Function):
        for name, value in item.funcargs.items():
            if isinstance(value, Cluster):
                report.sections.append((f"Captured log of {name}", value.log()))
    return report
