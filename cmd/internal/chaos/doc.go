// Package chaos implements the commands that test a user's service. "barnabas verify" checks the
// service's output topic against its input topic. "barnabas chaos" first runs the service under
// faults, in a cluster of package clustertest.
//
// To name the cause of a violation, chaos follows each ID through the service's fetches, sends,
// transactions and commits. The outputs of a fan-out are counted per topic, and by content if that
// is the same in every run.
//
// # Aimed faults
//
// The baseline shows hazards, and each hazard selects a fault:
//
//   - early or periodic commits: a kill after a commit, if necessary while sends fail
//   - commits and sends in no common transaction: a kill before a commit
//   - a topic that is both read and written: a kill after a commit of each topic
//   - outputs outside Kafka: kills before and after a commit
//   - inputs from outside Kafka: kills before and after a send
//   - acks below all: a leader is partitioned from the other brokers
//   - no idempotence: a lost response
//   - uncommitted reads: aborted inputs
//
// A zombie and a delayed send need no hazard, because no baseline shows whether a service survives
// them. They get a run of their own; see stagedTargets.
package chaos
