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
// Rule S35. Without KIP-890, a coordinator or a partition accepts a producer's request only on the
// connection of the last one that it has accepted, on a connection that was opened since, or as the
// retry of a request that it has rejected for this reason. A new leadership, and in a partition an abort
// marker, count as a request on no connection. The error is retriable. Why: a client that times out
// continues on another connection, and its request could take effect in its next transaction
// (KAFKA-17754). Only a client that still uses a connection sees the error and retries.
//
// Gap: except for TxnOffsetCommit, a client that does not name its software in ApiVersions (KIP-511) is
// rejected only on a connection that is older than one it has used there, because KafkaJS does not
// retry safely. Package internal/txnfence implements the rule.
package txn
