// Package workload runs clients against any Kafka-compatible cluster, and records what they observe
// as a history for package linearizability. It checks only what the history cannot express
// (violation.go).
//
// The history must claim only what Kafka guarantees. So a request that fails has an unknown
// outcome unless its only attempt was rejected, and a response that a deposed leader or coordinator
// may have sent is recorded only where the checkers allow it to be stale.
//
// Beside the workloads, trials send the requests of fenced producers and members (trials.go).
//
// A pass needs evidence from after the last fault. So Finish continues the load until each goal is
// reached (progress.go), and then reads all records again. A step that stops advancing is a Stall.
//
// A Recorder goes through Prepare, Start, Finish and Cleanup. Every topic, group and transactional
// ID that it uses begins with Options.Prefix.
package workload
