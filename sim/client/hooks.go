package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/ledger"
	"barnabas/sim/witness"
)

// Hooks are how the client tells of what it does.
type Hooks struct {
	Ledger                *ledger.Ledger
	Witness               *witness.Witness
	Violate               func(invariant, detail string)         // what a client can see for itself
	CountOperation        func()                                 // a request ended, well or badly
	Acked                 func()                                 // a batch was acknowledged
	CountChange           func(kind string)                      // an administrator's change took effect
	TopicCreated          func()                                 // a topic was made
	RecordsDeleted        func(p ledger.Partition, before int64) // a broker has just said that records are gone for good
	NeverRetry            bool                                   // nothing is sent twice: a batch without an answer is given up
	Probe                 func(mark string)                      // something worth reaching happened
	CountResponse         func(request string, code protocol.Error)
	WallClock             func() int64                   // the client's own clock, in milliseconds
	ProducerIDsExpire     bool                           // brokers may forget idempotent producers within a run
	MayLoseProducerState  bool                           // … or lose what they remembered of them: with the records, or behind a log start that moved
	MayResetProducerState bool                           // … so that nothing protects idempotent producers: a replica that knows none of them may lead
	DiskMayFill           bool                           // disks may be full for a while
	DiskMayFail           bool                           // disks may fail, so that brokers give up for a while
	Corrupted             func() bool                    // stored records may rightly be refused
	SegmentBaseOffsets    func(ledger.Partition) []int64 // where files of the partition begin
	BrokerConfig          func(name string) string       // that brokers were started with, or ""
	TopicConfigs          *TopicConfigs                  // of topics, as clients changed them
	CountRequest          func(key, version int16)       // a request of that kind is sent
	// CoordinatorEpoch names the reign of the broker at that address over the consumer group. ok is false when it does not know yet that it
	// coordinates the group, or not yet that it no longer does.
	CoordinatorEpoch func(group, address string) (reign int32, ok bool)
	// Stopping says whether the broker at that address was being stopped cleanly at any time since then.
	Stopping func(address string, since task.Instant) bool
	// FaultInjected says whether the broker at that address has answered a request with an error on command since then.
	FaultInjected func(address string, since task.Instant) bool
	// MetadataCurrentAt returns when the broker at that address last knew all that was committed of the metadata, where several decide about them.
	MetadataCurrentAt func(address string) task.Instant
	// RequestTimedOut is told of a request to that address that was not answered in time, since it was sent.
	RequestTimedOut func(address, request string, since task.Instant)
	// IsLeader says whether the broker at that address leads the partition. A broker that was replaced, and does not know it yet, does not.
	IsLeader func(p ledger.Partition, address string) bool
	// LeaderEpoch names the time for which the broker at that address has led the partition, if it does and knows it.
	LeaderEpoch func(p ledger.Partition, address string) (number int32, ok bool)
	// UnderMinISR says whether fewer replicas of the partition were in sync, at any time since then, than min.insync.replicas asks for.
	UnderMinISR func(p ledger.Partition, since task.Instant) bool
	// ShareStateUnconfirmedUntil returns the last time at which the partition with that share state had
	// no leader because no second replica could confirm its log (rule S10), or 0.
	ShareStateUnconfirmedUntil func(key string) task.Instant
	// UnjustifiedCoordinatorError says why the broker at the address has no cause to answer a request of that time, about a group or a transactional id, that it
	// does not coordinate it, or can't decide now. "" means that it may have one. It knew all metadata at the other time.
	UnjustifiedCoordinatorError func(kind int8, key, address string, code protocol.Error, asked, current task.Instant) (why string)
	// CoordinatorSince says whether the broker at the address has coordinated a group or a transactional id since that time, and known it.
	CoordinatorSince func(kind int8, key, address string, since task.Instant) bool
	// ClockSkew returns the largest difference between the errors of brokers' wall clocks so far.
	ClockSkew func() time.Duration
	// ConsumerSessionTimeout returns how long brokers wait for a sign of a member that speaks the new protocol.
	ConsumerSessionTimeout func() time.Duration
	// MayBeDelayed says whether something may have held up that broker, or what it was sent, within the last so much time.
	MayBeDelayed func(address string, within time.Duration) bool
	// UnjustifiedErrors is given each answer, with the request, when that was sent, and when the broker at that address had last known all metadata by then. It
	// returns the refusals in the answer that have no cause.
	UnjustifiedErrors func(address string, request, answer protocol.Message, asked, current task.Instant) (without []string)
	// InjectsFaults says that requests may fail on command.
	InjectsFaults bool
	// Incarnation returns the number of the process that the broker at that address has.
	Incarnation func(address string) uint64
	// FaultFreeSince says whether nothing has hindered any broker since then.
	FaultFreeSince func(since task.Instant) bool
	// MaxWriteLatency returns how long a write may take while nothing hinders any broker.
	MaxWriteLatency func() time.Duration
	// HasTransactions says that some client writes in transactions.
	HasTransactions bool
}
