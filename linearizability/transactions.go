package linearizability

// TransactionHistory is what transactional producers and their consumers observed. All times are on
// one clock.
type TransactionHistory struct {
	Producers    []TransactionalProducer
	Transactions []Transaction
	Readers      []CommittedReader
	// Reads are the records that consumers received while producers were running, in each
	// consumer's order.
	Reads []CommittedRead
	// FinalCommitted is everything committed, read from the start of each partition after all writes had
	// ended. FinalUncommitted is everything written, read by a read_uncommitted consumer. Both are
	// complete only if IsComplete is set, and then except for Unread.
	FinalCommitted, FinalUncommitted []CommittedRead
	IsComplete                       bool
	Losses                           []TransactionLoss
	// Unread has the final reads that stopped early. FinalCommitted or FinalUncommitted lacks the
	// records of each one's partition from the offset From on.
	Unread []CommittedReader
}

// TransactionLoss is an unclean election, a restore or a corruption. Transactions that were open at
// any time between From and To may have lost their records in the partition, so those records are
// not checked.
type TransactionLoss struct {
	Partition string
	From, To  int64
}

// TransactionalProducer is a producer instance that has initialized its transactional ID, fencing
// its predecessors.
type TransactionalProducer struct {
	ID    string
	Ready int64 // when InitProducerId returned
}

// Transaction is a transaction as its producer observed it.
type Transaction struct {
	Producer uint32
	Writes   []TransactionalWrite
	Commits  bool  // a commit was requested, after every record had been acknowledged
	Ends     int64 // when the end was first requested
	// Outcome is OK if the commit was confirmed, and Failed if definitely no request committed it.
	Outcome Outcome
	Begins  int64
}

// TransactionalWrite is a record that was written in a transaction.
type TransactionalWrite struct {
	Partition string
	Offset    int64 // as acknowledged, or -1 if it was not
	// Input, if HasInput is set, is the record from which a consume-transform-produce loop derived
	// this one.
	Input    TransactionalValue
	HasInput bool
}

// TransactionalValue identifies a record by its transaction and its index in that transaction.
type TransactionalValue struct{ Transaction, Write uint32 }

// CommittedReader is a read_committed consumer of one partition, starting at From. If Uncommitted
// is set, it also receives the records of open and aborted transactions.
type CommittedReader struct {
	Partition   string
	From        int64
	Uncommitted bool
}

// CommittedRead is a record that a CommittedReader received.
type CommittedRead struct {
	Reader uint32
	Offset int64
	Value  TransactionalValue
	Return int64
}

// TransactionFinding is an anomaly in a TransactionHistory.
type TransactionFinding struct {
	Anomaly Anomaly
	Detail  string
	Where   string // the partition, or for a ZombieCommit the transactional ID
	Offset  int64  // where the anomaly shows, or -1
}
