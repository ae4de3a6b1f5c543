package linearizability

import "time"

// ShareHistory is what the members of one share group observed. All times are on one clock.
type ShareHistory struct {
	LockDuration  time.Duration // of an acquisition lock
	DeliveryLimit int32
	ReadCommitted bool
	Events        []ShareEvent // in order of time
}

// ShareEventKind is the type of a ShareEvent.
type ShareEventKind uint8

// The kinds of share events. Each uses Time and the fields that its comment names.
const (
	// ShareReset: the group starts at Offset of Partition, or was reset to it. Without this event
	// the group starts at the lowest offset that is delivered.
	ShareReset ShareEventKind = iota
	// ShareCommit: a producer requested the commit of Transaction.
	ShareCommit
	// ShareAcquire: a fetch of Session, sent at Call, acquired Offset of Partition with delivery
	// count Count. Epoch and Transaction describe the leader and the record.
	ShareAcquire
	// ShareAck: Session sent an acknowledgement of type Ack for Offset of Partition.
	ShareAck
	// ShareAckOK: the broker confirmed the last acknowledgement of Session for Offset of Partition.
	ShareAckOK
	// ShareAckFailed is like ShareAckOK, but the acknowledgement definitely had no effect. An
	// acknowledgement with neither event has an unknown outcome.
	ShareAckFailed
	// ShareAlive: a request of Session, sent at Call, succeeded. So the session was open at Call.
	ShareAlive
	// ShareClose: the member abandoned Session, which releases its records.
	ShareClose
	// ShareNoResponse: a fetch of Partition got no response, and may have acquired records.
	ShareNoResponse
	// ShareDrained: the group's start offset has passed Count consecutive records from Offset of
	// Partition, all of which are visible at the group's isolation level.
	ShareDrained
	// ShareLoss: Partition or its share state may have lost what was written since Call, in a
	// power loss under durability=replicated, an unclean election or a restore.
	ShareLoss
)

// AckType is the type of an acknowledgement. The values are those of Kafka's protocol.
type AckType uint8

// The acknowledgement types.
const (
	Accept AckType = iota + 1
	Release
	Reject
	Renew
)

// isFinal reports whether the acknowledgement ends the record's deliveries.
func (a AckType) isFinal() bool { return a == Accept || a == Reject }

// NoTransaction is the Transaction of a record that is not transactional.
const NoTransaction = -1

// ShareEvent is one observation about a share group. Its Kind determines which fields are used.
type ShareEvent struct {
	Kind    ShareEventKind
	Ack     AckType
	Session uint32 // any number that identifies a member's share session
	Count   int32
	// Epoch is the leader epoch of the responding broker, if it had that epoch both at Call and at
	// Time. Otherwise it is NoEpoch. Locks and delivery counts are compared only within an epoch,
	// because a new leader does not inherit them.
	Epoch       int32
	Time, Call  int64
	Partition   string
	Offset      int64
	Transaction int64 // any number that identifies a transaction, or NoTransaction
}
