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
package txn
