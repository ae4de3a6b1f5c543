// Package txn implements the transaction coordinator for one partition of __transaction_state. It
// tracks which producer owns each transactional ID, the partitions in its transaction, and the
// outcome.
//
// It is a state machine on the runtime of package coordinator. Each request or timer runs as one
// decision, whose records are appended atomically and whose responses are sent when they are
// committed. Each state transition is one record:
//
//	Empty → Ongoing → PrepareCommit or PrepareAbort → CompleteCommit or CompleteAbort → Ongoing …
//
// The outcome is final once the Prepare record is committed. The coordinator then responds to the
// client and sends markers to all partitions of the transaction. When every marker is written, it
// appends the Complete record.
//
// The package does not write the markers or locate partitions (see Options.WriteMarkers), and it
// never sees the producers' records.
//
// A partition accepts a transaction's first batch only after the coordinator has verified it.
// Package api sends the markers (txn_markers.go), and aborts a hanging transaction that no
// coordinator owns (txn_hanging.go).
//
// New clusters have transaction.version=2 (KIP-890): each transaction gets a new producer epoch,
// and a producer whose transaction timed out can abort it and continue. At levels 0 and 1 such a
// producer is fenced. Unlike Kafka, a broker at level 0 accepts the request versions of level 2, so
// running producers survive a downgrade.
//
// As in Kafka 4.4, no record has the epoch that an InitProducerId has replaced (KAFKA-20357). If its
// response is lost and the coordinator moves, the retry gets PRODUCER_FENCED.
//
// A transaction's partition list is limited to 256 KiB (4 bytes per partition, and 8 plus the name
// per topic); a request beyond that fails with INVALID_REQUEST.
//
// # Rules
//
// docs/internals/RULES.md lists all rules, and defines their terms.
//
// Rule S35. An EndTxn that does not bump the producer epoch ends a transaction only on a connection
// that was opened, or has had a request of that transaction, since this coordinator began or loaded
// the transaction. Any other gets a retriable error, and counts as such a request. Why: a client
// that times out retries on another connection, and the first copy could end its next transaction
// (KAFKA-17754). Only a client that still uses the connection sees the error and retries.
//
// The rule applies to clients that name their software in ApiVersions (KIP-511). That leaves out
// kafka-go, which picks connections from a pool and passes every error to the application. It also
// stops applying to a transaction that has used 16 connections.
package txn
