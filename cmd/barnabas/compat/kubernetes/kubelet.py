"""Stands in for the kubelet and DNS of all nodes, with the containers of ../containers/engine.bash.

Usage: kubelet.py WORK. It uses these files in that directory:

    POD.log        the output of the pod's containers
    claims/NAME    the volume of a claim that the pods of Jobs share
    events         "POD up" when a broker first gets ready, and "POD down" when it is told to stop or exits
    out-of-memory  lines of "POD LIMIT"; that pod's container is killed while it has that memory limit

A pod's containers run one after the other. Its address and its files belong to its name.
"""

import base64
import contextlib
import http.client
import json
import os
import re
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import traceback
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path
from typing import Any

Object = dict[str, Any]

WORK = Path(sys.argv[1])
RUNTIME = str(Path(__file__).with_name("runtime"))
CORE = "/api/v1/namespaces/default"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
ZONE = "topology.kubernetes.io/zone"
TICK, RESTART_DELAY = 0.5, 10

API_TLS = ssl.create_default_context(cafile=WORK / "api/apiserver.crt")
PROBE_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # a kubelet verifies no certificate
PROBE_TLS.check_hostname, PROBE_TLS.verify_mode = False, ssl.CERT_NONE

watched: dict[str, dict[str, Object]] = defaultdict(dict)  # by resource and name
pod_locks: dict[str, threading.Lock] = {}  # by name, in the order of the pods' addresses


class Missing(Exception):
    """A Secret or ConfigMap, or a key of it, does not exist."""


def request(method: str, path: str, body: Object | None = None) -> http.client.HTTPResponse:
    connection = http.client.HTTPSConnection("127.0.0.1", 6443, context=API_TLS)
    kind = "strategic-merge-patch+json" if method == "PATCH" else "json"
    headers = {"Authorization": "Bearer test", "Content-Type": f"application/{kind}"}
    connection.request(method, path, json.dumps(body) if body else None, headers)
    response = connection.getresponse()
    if response.status not in (200, 404, 409):  # a pod may have been deleted or replaced
        raise RuntimeError(f"{method} {path}: {response.status} {response.read()!r}")
    return response


def watch(path: str, on_change: Callable[[Object], None] | None = None) -> None:
    objects = watched[path.rpartition("/")[2]]
    for line in request("GET", f"{path}?watch=true&resourceVersion=0&timeoutSeconds=86400"):
        event = json.loads(line)
        name = event["object"]["metadata"]["name"]
        objects[name] = event["object"]
        if event["type"] == "DELETED":
            del objects[name]
        if on_change:
            on_change(event["object"])
    raise RuntimeError(f"the watch of {path} has ended")


def write_hosts(_: Object) -> None:
    """Resolves each Service to its ready endpoints, as if it were headless."""
    text = "127.0.0.1 localhost\n"
    for endpoint_slice in watched["endpointslices"].values():
        domain = endpoint_slice["metadata"]["labels"]["kubernetes.io/service-name"] + ".default.svc"
        for endpoint in endpoint_slice.get("endpoints") or []:
            if endpoint["conditions"]["ready"]:
                own_name = f"{endpoint['hostname']}.{domain}" if "hostname" in endpoint else ""
                text += f"{endpoint['addresses'][0]} {own_name} {domain}\n"
    with open(WORK / "hosts", "r+") as hosts:  # in place, because the containers have links to it
        hosts.write(text.ljust(4096, "\n"))


def read_secret(name: str, key: str) -> str:
    try:
        return base64.b64decode(watched["secrets"][name]["data"][key]).decode()
    except KeyError:
        raise Missing(f"{key} of the Secret {name}") from None


def projected_files(volume: Object) -> dict[str, str]:
    files: dict[str, str] = {}
    for source in volume["sources"]:
        if secret := source.get("secret"):
            files |= {item["path"]: read_secret(secret["name"], item["key"]) for item in secret["items"]}
        elif config_map := watched["configmaps"].get(source["configMap"]["name"]):
            files |= config_map["data"]
        else:
            raise Missing(f"the ConfigMap {source['configMap']['name']}")
    return files


def expand(text: str, variables: dict[str, str]) -> str:
    return re.sub(r"\$\$|\$\((\w+)\)", lambda m: variables.get(m[1], m[0]) if m[1] else "$", text)


def send_signal(runtime: subprocess.Popen[bytes], number: int) -> None:
    """Signals the container's first process, which is the runtime's only child."""
    children = subprocess.run(["pgrep", "-P", str(runtime.pid)], capture_output=True, check=False).stdout
    for child in children.split():
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(child), number)


class Pod:
    def __init__(self, pod: Object) -> None:
        self.metadata, self.spec = pod["metadata"], pod["spec"]
        self.name: str = self.metadata["name"]
        self.lock = pod_locks.setdefault(self.name, threading.Lock())
        self.address = f"10.0.0.{list(pod_locks).index(self.name) + 2}"
        self.mounted: dict[Path, dict[str, str]] = {}
        self.is_up = False
        self.exit_codes: dict[str, int] = {}  # by container

    def is_deleted(self) -> bool:
        metadata = watched["pods"].get(self.name, {}).get("metadata", {})
        return metadata.get("uid") != self.metadata["uid"] or "deletionTimestamp" in metadata

    def report(self, phase: str, is_ready: bool = False) -> None:
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}
        status = {"phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}], "conditions": [ready]}
        if phase == "Failed":  # for a Job's podFailurePolicy
            status["containerStatuses"] = [
                {"name": c["name"], "state": {"terminated": {"exitCode": self.exit_codes[c["name"]], "finishedAt": now}}}
                for c in self.spec["containers"]
                if c["name"] in self.exit_codes
            ]
        request("PATCH", f"{CORE}/pods/{self.name}/status", {"status": status})

    def record(self, is_up: bool) -> None:
        if is_up != self.is_up and "statefulset.kubernetes.io/pod-name" in self.metadata["labels"]:
            with open(WORK / "events", "a") as events:
                print(self.name, "up" if is_up else "down", file=events)
        self.is_up = is_up

    def run(self) -> None:
        with self.lock:
            if self.spec["restartPolicy"] == "Never":
                is_initialized = all(self.run_container(c) for c in self.spec.get("initContainers", []))
                results = [is_initialized and self.run_container(c) for c in self.spec["containers"]]
                self.report("Succeeded" if all(results) else "Failed")
            next_start = 0.0
            while not self.is_deleted():
                if self.spec["restartPolicy"] == "Always" and time.monotonic() > next_start:
                    (container,) = self.spec["containers"]
                    self.run_container(container)
                    self.report("Running")
                    next_start = time.monotonic() + RESTART_DELAY
                time.sleep(TICK)
            options = {"gracePeriodSeconds": 0, "preconditions": {"uid": self.metadata["uid"]}}
            request("DELETE", f"{CORE}/pods/{self.name}", options)

    def variables(self, container: Object) -> dict[str, str]:
        # From Kubernetes 1.35, a pod inherits the zone of its node. The nodes are named after theirs.
        labels = {ZONE: self.spec["nodeName"]} | self.metadata["labels"]
        fields = {f"metadata.labels['{key}']": value for key, value in labels.items()}
        fields |= {f"metadata.{key}": self.metadata[key] for key in ("name", "namespace")}
        fields |= {f"metadata.annotations['{key}']": value for key, value in self.metadata.get("annotations", {}).items()}
        variables: dict[str, str] = {}
        for variable in container.get("env", []):
            source = variable.get("valueFrom")
            if not source:
                value = expand(variable["value"], variables)
            elif "secretKeyRef" in source:
                value = read_secret(**source["secretKeyRef"])
            else:
                value = fields[source["fieldRef"]["fieldPath"]]
            variables[variable["name"]] = value
        return variables

    def mount(self, container: Object) -> None:
        """Updates the projected volumes. As in Kubernetes, one rename of a link changes all files."""
        volumes = {v["name"]: v.get("projected") for v in self.spec["volumes"]}
        for mount in container["volumeMounts"]:
            volume, path = volumes[mount["name"]], Path(f"{WORK}/{self.name}{mount['mountPath']}")
            if not volume:
                continue
            try:
                files = projected_files(volume)
            except Missing:
                if path in self.mounted:
                    continue
                raise
            if files == self.mounted.get(path):
                continue
            version = path / f"..{time.monotonic_ns()}"
            version.mkdir(parents=True)
            for name, text in files.items():
                (version / name).write_text(text)
                (version / name).chmod(volume["defaultMode"])
                os.chown(version / name, 0, self.spec["securityContext"]["fsGroup"])
                if not (path / name).is_symlink():
                    (path / name).symlink_to(f"..data/{name}")
            (path / "..next").symlink_to(version.name)
            (path / "..next").rename(path / "..data")
            self.mounted[path] = files

    def mount_claims(self, container: Object) -> None:
        """Mounts the claims of a Job's pod. A broker's claim is among the files that belong to its name."""
        claims = {v["name"]: v.get("persistentVolumeClaim") for v in self.spec["volumes"]}
        for mount in container["volumeMounts"]:
            claim, path = claims[mount["name"]], Path(f"{WORK}/{self.name}{mount['mountPath']}")
            if claim and "job-name" in self.metadata["labels"]:
                volume = WORK / "claims" / claim["claimName"]
                volume.mkdir(parents=True, exist_ok=True)
                os.chown(volume, 0, self.spec["securityContext"]["fsGroup"])
                volume.chmod(0o2775)
                path.mkdir(exist_ok=True)
                subprocess.run(["mount", "--bind", volume, path], check=True)

    def is_out_of_memory(self, container: Object) -> bool:
        limit = container["resources"].get("limits", {}).get("memory")
        return f"{self.name} {limit}" in (WORK / "out-of-memory").read_text().splitlines()

    def run_container(self, container: Object) -> bool:
        """Runs a container until it exits, and reports whether it succeeded."""
        subprocess.run([RUNTIME, "create", self.name, self.address, container["image"]], check=True)
        self.mount_claims(container)
        while not self.is_deleted() and not self.is_out_of_memory(container):
            try:
                variables = self.variables(container)
                self.mount(container)
            except Missing as missing:
                print(f"{self.name} waits for {missing}", flush=True)
                time.sleep(1)
                continue
            subprocess.run([RUNTIME, "setenv", self.name, *map("=".join, variables.items())], check=True)
            arguments = [expand(word, variables) for word in container.get("args", ["start"])]
            with open(WORK / f"{self.name}.log", "a") as log:
                process = subprocess.Popen([RUNTIME, "exec", self.name, "/barnabas", *arguments], stdout=log, stderr=log)
            self.report("Running")
            self.supervise(container, process)
            self.exit_codes[container["name"]] = process.returncode if process.returncode >= 0 else 128 - process.returncode
            return process.returncode == 0
        return False

    def supervise(self, container: Object, process: subprocess.Popen[bytes]) -> None:
        readiness = Probe(self, container, "readinessProbe", passes=False)
        liveness = Probe(self, container, "livenessProbe", passes=True)
        is_ready = False
        while process.poll() is None and liveness.passes and not self.is_deleted():
            if self.is_out_of_memory(container):
                send_signal(process, signal.SIGKILL)
            if readiness.passes != is_ready:
                is_ready = not is_ready
                self.record(is_up=True)
                self.report("Running", is_ready)
            self.mount(container)
            time.sleep(TICK)
        readiness.ended.set()
        liveness.ended.set()
        self.record(is_up=False)
        send_signal(process, signal.SIGTERM)
        deadline = time.monotonic() + self.spec["terminationGracePeriodSeconds"]
        while process.poll() is None:
            if time.monotonic() > deadline or self.name not in watched["pods"]:
                send_signal(process, signal.SIGKILL)
            time.sleep(TICK)


class Probe:
    """Runs a container's probe in the background, if it has one of that kind."""

    def __init__(self, pod: Pod, container: Object, kind: str, passes: bool) -> None:
        self.pod, self.passes, self.ended = pod, passes, threading.Event()
        self.ports = {port["name"]: port["containerPort"] for port in container.get("ports", [])}
        if kind in container:
            threading.Thread(target=self.run, args=[container[kind]]).start()

    def run(self, probe: Object) -> None:
        contrary, delay = 0, 1
        while not self.ended.wait(delay):
            contrary = 0 if self.attempt(probe) == self.passes else contrary + 1
            if contrary == probe["failureThreshold" if self.passes else "successThreshold"]:
                self.passes, contrary = not self.passes, 0
            delay = probe["periodSeconds"]

    def attempt(self, probe: Object) -> bool:
        timeout = probe["timeoutSeconds"]
        try:
            if "exec" in probe:
                command = [RUNTIME, "exec", self.pod.name, *probe["exec"]["command"]]
                return subprocess.run(command, capture_output=True, timeout=timeout, check=False).returncode == 0
            get = probe.get("httpGet")
            port = self.ports[(get or probe["tcpSocket"])["port"]]
            with contextlib.closing(http.client.HTTPConnection(self.pod.address, port)) as connection:
                connection.sock = socket.create_connection((self.pod.address, port), timeout)
                if not get:
                    return True
                if get["scheme"] == "HTTPS":
                    connection.sock = PROBE_TLS.wrap_socket(connection.sock)
                connection.request("GET", get["path"])
                return connection.getresponse().status < 400
        except (OSError, http.client.HTTPException, subprocess.TimeoutExpired):
            return False


def exit_on_failure(failure: threading.ExceptHookArgs) -> None:
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main() -> None:
    started = set()

    def start_pod(pod: Object) -> None:
        if "nodeName" in pod["spec"] and pod["metadata"]["uid"] not in started:
            started.add(pod["metadata"]["uid"])
            threading.Thread(target=Pod(pod).run).start()

    threading.excepthook = exit_on_failure
    for arguments in (f"{CORE}/secrets",), (f"{CORE}/configmaps",), (SLICES, write_hosts), (f"{CORE}/pods", start_pod):
        threading.Thread(target=watch, args=arguments).start()
    threading.Event().wait()


main()
