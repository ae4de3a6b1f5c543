// Package sim is a deterministic simulator. It runs a whole cluster on one thread: real brokers on
// simulated clocks, networks and disks, clients that speak the Kafka protocol, injected faults, and
// checkers.
//
// A seed first becomes a plan (package plan): topology, configs, timed faults and a script for each
// client. Package internal/swarm generates plans, and this package runs them. A run is a function
// of its plan and has the same digest in any process. Plans can be saved, replayed and minimized
// (package shrink). Those in testdata/regressions once found a bug.
//
// Faults and workloads run for the requested virtual time. Then all faults are healed, and the
// cluster has 30 virtual seconds to settle: every idempotent batch is acknowledged and every
// consumer reaches the log end. Finally, every log is read again and compared with the ledger.
// runCluster in run.go lists these phases. The cluster is either one broker with its own metadata
// quorum, or several brokers that elect a controller.
//
// Violations come from three sources:
//   - the internal state of the brokers, which package internal/check reads through
//     package internal/view;
//   - the ledger, which records everything that was sent, acknowledged and read, and reads the
//     disks with its own parser;
//   - the history of client operations, which package linearizability checks. It is sufficient on
//     its own when the ledger is off (rule O5).
//
// Package internal/invariant declares each invariant, and the package that checks it.
//
// The other files are grouped by prefix:
//
//	broker*     a broker's machine and its successive processes
//	cluster*    committed metadata and voters of a cluster with several brokers
//	workload*   starting the clients of a plan
//	fault*      fault injection, and the budget that keeps faults within what brokers must tolerate
//	phase_*     the checks that drive the run once the plan's faults have ended
//	scenario*   running scenarios (package scenario)
//	extension*  a program's own scenarios, workloads, invariants and variants
//	coverage_*  which states, requests and feature-fault pairs a run reached
//	report_*    violations, the event log, the failure page, costs and measurements
//
// Not simulated yet: replacing a broker by another machine that has a copy of its disk.
package sim
