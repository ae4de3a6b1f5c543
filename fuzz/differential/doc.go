// Differential sends the same seeded sequences of requests to Apache Kafka and to Barnabas, and
// compares error codes and visible state. It shrinks a sequence that differs and prints the flags
// that replay it.
//
//	just differential 500
//
// To keep the brokers running between runs:
//
//	cmd/barnabas/compat/kafka/differential start DIR 21400
//	cmd/barnabas/compat/kafka/differential test DIR --workloads classic --seed 7 --sequences 1 --verbose
//	cmd/barnabas/compat/kafka/differential restart DIR   # rebuilds and restarts Barnabas only
//	cmd/barnabas/compat/kafka/differential stop DIR
//
// Both brokers are single nodes with the configs in broker.properties. Sequences run concurrently,
// each with its own group ids, transactional ids and topics. A sequence runs in lockstep: each step
// completes on both brokers before the next one starts, and the first difference ends it.
//
// A difference fails the run if it occurs in every one of several executions. One that does not is
// printed as unstable, because a loaded machine can make a short timeout fire early. Too many
// unstable sequences fail the run too. The differences in intended.go are excused.
//
// workload.go describes how to add a workload, and session.go has the helpers for its steps.
package main
