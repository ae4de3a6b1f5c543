// Package producers tracks the idempotent producers of a log and their transactions, like Kafka's
// ProducerStateManager (KIP-98).
//
// A leader calls State.Check to detect duplicate and out-of-order batches before it appends them.
// Every replica, and recovery, calls State.Apply for each batch that it has appended. The state
// also yields the last stable offset and the aborted transactions for read_committed consumers.
//
// The package does no I/O. Package storage persists the state in its checkpoints, and in Kafka's
// producer snapshots at a clean shutdown.
package producers
