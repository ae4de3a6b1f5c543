"""Compiles the barnabas binary into the wheel. GOOS and GOARCH select another platform."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# The Linux binaries are static, so they run with any C library. Go 1.27 requires macOS 13.
PLATFORM_TAGS = {
    "linux/amd64": "manylinux_2_17_x86_64.musllinux_1_1_x86_64",
    "linux/arm64": "manylinux_2_17_aarch64.musllinux_1_1_aarch64",
    "darwin/amd64": "macosx_13_0_x86_64",
    "darwin/arm64": "macosx_13_0_arm64",
    "windows/amd64": "win_amd64",
    "windows/arm64": "win_arm64",
}


class GoBuildHook(BuildHookInterface):  # type: ignore[type-arg]  # differs between versions
    """Adds the binary as a script, which installers put on the environment's PATH."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        platform = "/".join(self._go("env", "GOOS", "GOARCH").split())
        if platform not in PLATFORM_TAGS:
            raise SystemExit(f"{platform} is not supported; use one of {', '.join(PLATFORM_TAGS)}")
        name = "barnabas.exe" if platform.startswith("windows/") else "barnabas"
        self._output = tempfile.TemporaryDirectory()
        binary = str(Path(self._output.name, name))
        self._go("build", "-trimpath", "-ldflags=-s", "-o", binary, "barnabas/cmd/barnabas")
        build_data["shared_scripts"] = {binary: name}
        build_data["tag"] = f"py3-none-{PLATFORM_TAGS[platform]}"
        build_data["pure_python"] = False

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self._output.cleanup()

    def _go(self, *arguments: str) -> str:
        go = shutil.which("go")
        if go is None:
            raise SystemExit("building pytest-barnabas requires Go, but go is not on the PATH")
        environment = os.environ | {"CGO_ENABLED": "0"}
        return subprocess.check_output([go, *arguments], cwd=self.root, env=environment, text=True)
