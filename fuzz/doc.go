// Package fuzz holds the fuzz targets that span packages. A target for a single package lives in
// that package, as in core/protocol.
//
// `go test` runs the seed corpus of every target; `go test -fuzz NAME ./fuzz` searches for new
// inputs.
//
// # Checks outside the simulator
//
// The simulator does not run the real network and disk code, which passes the same contract tests
// as the simulated versions (core/env/envtest). These commands check the guarantees of
// docs/CLAIMS.md without it:
//
//   - "just kill-loop": C1 with kill -9 under load and during recovery
//   - "just power-cut": C1 with power cuts, emulated with FUSE and a loop device
//   - "just explore", "just sweep": C2 for every crash state of small logs, and every failing disk
//     operation
//   - "just hostile": C11
//   - ".ci/run network-contract": the simulated network against real sockets (package netcontract)
//   - "just differential": transactions and groups against Kafka
//   - cmd/barnabas/compat/kafka/authorization: authorization of every request against Kafka
//   - "go test -tags e2e ./cmd/e2e": three processes in network namespaces, killed,
//     paused and partitioned under load (TestClusterApart)
//   - "just kafka-and-back DIR": a data directory shared with Kafka
//   - ".ci/run exactly-once applications security": transactions, share groups, Kafka Streams and
//     SASL with third-party clients
//   - "just soak 20m": C1, C3, C5, C6 and C18 at production sizes; a history file with C19 and ISR
//     changes
package fuzz
