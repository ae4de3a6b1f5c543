# This workflow passes actionlint, but has not yet run on GitHub.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      # The parts install Debian's packages, and create namespaces and loop devices.
      image: golang:1.27-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # earlier releases are built from their commits
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/install-toolchains /opt/toolchains && echo /opt/toolchains/bin >>"$GITHUB_PATH"
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/nightly
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs
          path: _nightly
  # Its result changes with the vulnerability database, so it is no part of the gate.
  govulncheck:
    runs-on: ubuntu-latest
    container: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@v5
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...
        env:
          GOFLAGS: -buildvcs=false
