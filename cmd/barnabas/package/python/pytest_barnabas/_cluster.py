"""A client of the fault API, which docs/FAULTS.md describes."""

import http.client
import json
from collections.abc import Mapping
from contextlib import closing
from typing import Any, Self
from urllib.parse import urlencode

from pytest_barnabas._process import TIMEOUT, BarnabasError, Process


class Cluster:
    """Throwaway brokers on free loopback ports, numbered from 1, and ready once constructed.

    Each method returns when its effect applies, or raises BarnabasError. For a fixture with a
    wider scope than one test, use the class as a context manager.
    """

    def __init__(
        self,
        brokers: int = 1,
        configs: Mapping[str, object] | None = None,
        schema_registry: bool = False,
    ) -> None:
        flags = [f"--set={name}={value}" for name, value in _as_text(configs).items()]
        if schema_registry:
            flags.append("--schema-registry=127.0.0.1:0")
        self._process = Process(["--listen=127.0.0.1:0", f"--brokers={brokers}", *flags])

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    @property
    def bootstrap_servers(self) -> str:
        """The value for a client's bootstrap.servers. It stays the same across restarts."""
        return self._process.bootstrap_servers

    @property
    def schema_registry_url(self) -> str:
        """The URL of the schema registry, which keeps running while brokers are down."""
        if self._process.schema_registry_url is None:
            raise BarnabasError("the cluster has no schema registry; set schema_registry=True")
        return self._process.schema_registry_url

    def create_topic(
        self,
        topic: str,
        partitions: int = 1,
        replication_factor: int = -1,
        configs: Mapping[str, object] | None = None,
    ) -> None:
        """Creates a topic, by default with three replicas in a cluster."""
        body = {
            "topic": topic,
            "partitions": partitions,
            "replication_factor": replication_factor,
            "configs": _as_text(configs),
        }
        self._request("POST", "/topics", body)

    def leader(self, topic: str, partition: int = 0) -> int:
        """Returns the broker that leads a partition. During a failover, waits for the new one."""
        query = urlencode({"topic": topic, "partition": partition})
        return int(self._request("GET", f"/leader?{query}")["broker"])

    def inject(self, fault: str) -> Fault:
        """Injects any fault of barnabas fault add, such as "Produce lose=response times=1"."""
        return Fault(self, self._request("POST", "/faults", {"fault": fault})["number"])

    def kill(self, broker: int) -> None:
        """Kills a broker, like kill -9."""
        self.inject(f"broker={broker} kill")

    def stop(self, broker: int) -> None:
        """Shuts a broker down like SIGTERM, which first moves its leaderships."""
        self.inject(f"broker={broker} stop")

    def restart(self, broker: int) -> None:
        """Kills a broker if it is running, starts it with its data, and waits until it is ready."""
        self.inject(f"broker={broker} restart")

    def pause(self, broker: int) -> None:
        """Suspends a broker, like SIGSTOP: connections stay open without responses."""
        self.inject(f"broker={broker} pause")

    def isolate(self, broker: int) -> None:
        """Partitions a broker from all clients and brokers."""
        self.inject(f"broker={broker} isolate")

    def resume(self, broker: int) -> None:
        """Ends a broker's pause, isolation and disk faults, and starts it if it is down."""
        self.inject(f"broker={broker} heal")

    def clear(self) -> None:
        """Removes all request faults, and resumes all brokers."""
        self._request("DELETE", "/faults")

    def log(self) -> str:
        """Returns what the brokers have logged."""
        return self._process.log()

    def close(self) -> None:
        """Stops the brokers and deletes their data. Raises if their process had failed."""
        self._process.close()

    def _request(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        if self._process.is_closed:
            raise BarnabasError("the cluster is closed")
        headers = {"Authorization": f"Bearer {self._process.api_token}"}
        # Unlike urllib, http.client ignores proxy settings.
        connection = http.client.HTTPConnection(self._process.api_address, timeout=TIMEOUT)
        try:
            with closing(connection):
                connection.request(method, path, json.dumps(body) if body else None, headers)
                response = connection.getresponse()
                result: dict[str, Any] = json.load(response)
        except (OSError, http.client.HTTPException, ValueError) as error:
            raise self._process.failure(f"barnabas did not respond to {method} {path}") from error
        if response.status != http.client.OK:
            raise BarnabasError(result["error"])
        return result


class Fault:
    """An injected fault. Its counters can be read until Cluster.clear."""

    def __init__(self, cluster: Cluster, number: int) -> None:
        self._cluster = cluster
        self._path = f"/faults/{number}"

    @property
    def matched(self) -> int:
        """How many requests have matched the fault's filters."""
        return int(self._cluster._request("GET", self._path)["matched"])

    @property
    def happened(self) -> int:
        """How often the fault has taken effect."""
        return int(self._cluster._request("GET", self._path)["happened"])


def _as_text(configs: Mapping[str, object] | None) -> dict[str, str]:
    return {
        name: str(value).lower() if isinstance(value, bool) else str(value)
        for name, value in (configs or {}).items()
    }
