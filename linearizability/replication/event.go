package replication

// None is an absent leader, or an unknown epoch.
const None = -1

// Event is one observed step of a partition.
type Event struct {
	Time int64
	// Partition names the partition. A recreated topic needs new names. It is "-" for a
	// Registration, which applies to all partitions.
	Partition string
	Step      Step
}

// Step is a *PartitionState, *ReplicaState, *AlterPartition, *AlterResponse or *Registration.
type Step interface {
	// fields returns the first word of the step's line, and its fields.
	fields() (string, []field)
}

// PartitionState is a partition's metadata after a record that the controller has committed.
type PartitionState struct {
	// Epoch is the partition epoch, or None if the observer cannot see it. Unless it follows that
	// of the previous state, records were missed, and only the order of the two states is checked.
	Epoch       int32
	Leader      int32 // or None
	LeaderEpoch int32
	Replicas    []int32
	Adding      []int32 // replicas that a reassignment is adding
	ISR         []int32
	ELR         []int32
	Unverified  []int32 // members of the ISR or ELR that restarted after an unclean shutdown
	// MinISR is a lower bound on min.insync.replicas, or 0 if unknown. It may change within a
	// partition epoch.
	MinISR     int32
	Recovering bool // set by an unclean election
	// Compared lists the members that took part, if the record is the result of a log comparison and
	// the observer knows them.
	Compared []int32
}

// ReplicaState is the state of a replica in one broker process. Between two states the replica
// applies at most one version of the metadata, and does so before any other change.
type ReplicaState struct {
	Broker      int32
	BrokerEpoch int64 // identifies the process
	// Epoch is the partition epoch of the metadata that the replica has applied. It is None in the
	// first state, which shows the log as the process found it.
	Epoch         int32
	Leader        int32
	LeaderEpoch   int32
	Start, End    int64
	DurableEnd    int64
	LastEpoch     int32 // the leader epoch of the last record, or None if the log is empty
	HighWatermark int64
	ISR           []int32 // leader only
	Pending       []int32 // leader only: the replicas that it has asked to add to the ISR
	Corrupt       bool    // some records are unreadable
}

// AlterPartition is a leader's request to replace the ISR of the given epochs.
type AlterPartition struct {
	Broker       int32
	BrokerEpoch  int64
	Epoch        int32
	LeaderEpoch  int32
	ISR          []int32
	BrokerEpochs []int64 // for each member of ISR
}

// AlterResponse is the response to the process's latest AlterPartition. A request that was not
// accepted may still take effect, because it may have been sent more than once.
type AlterResponse struct {
	Broker      int32
	BrokerEpoch int64
	Accepted    bool
}

// Registration is a broker registration that the controller has committed.
type Registration struct {
	Broker      int32
	BrokerEpoch int64
}
