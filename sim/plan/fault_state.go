package plan

// The broker states that a fault can wait for; see Fault.When.
const (
	// ISRChangePending means that the broker has an AlterPartition request queued or in flight.
	ISRChangePending = "isr-change-pending"
	// HighWatermarkBehind means that the broker leads a partition whose high watermark is below the
	// offset at which its leader epoch began.
	HighWatermarkBehind = "high-watermark-behind"
	// Reassigning means that the broker leads a partition that is being reassigned.
	Reassigning = "reassigning"
	// FollowerTruncated means that the broker has just truncated a divergent log.
	FollowerTruncated = "follower-truncated"
	// TransactionDecided means that the broker has just appended the outcome of a transaction, and
	// has written none of its markers.
	TransactionDecided = "transaction-decided"
	// VoterChangeUncommitted means that the broker leads the metadata quorum with a voter set that
	// is not committed.
	VoterChangeUncommitted = "voter-change-uncommitted"
)

// States returns all valid values of Fault.When, except "".
func States() []string {
	return []string{ISRChangePending, HighWatermarkBehind, Reassigning, FollowerTruncated, TransactionDecided, VoterChangeUncommitted}
}
