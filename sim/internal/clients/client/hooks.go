package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/checks/witness"
)

// Hooks is a client's interface to the simulation. The client reports events and violations through
// it, and queries the true state of the cluster to decide whether a response is legitimate.
type Hooks struct {
	Ledger            *ledger.Ledger
	Witness           *witness.Witness
	Violate           func(invariant, detail string) // reports a violation that the client detected
	CountOperation    func()                         // called when a request ends, with any outcome
	Acked             func()                         // called when a batch is acknowledged
	CountChange       func(kind string)              // called when an administrative change took effect
	TopicCreated      func()
	RecordsDeleted    func(p ledger.Partition, before int64) // called when a broker confirms a DeleteRecords
	NeverRetry        bool                                   // give up on a batch instead of resending it
	Probe             func(name string)                      // records that a coverage probe was reached
	CountResponse     func(request string, code protocol.Error)
	WallClock         func() int64 // the client's wall clock, in milliseconds
	KeepsBackfills    bool         // the default retention applies, and must keep records with old timestamps
	ProducerIDsExpire bool         // producer IDs may expire during the run
	// Subjects knows what the details that are passed to Violate are about. It may be nil.
	Subjects *violation.Subjects
	// MayLoseProducerState is set if brokers may lose producer state with lost or deleted records.
	MayLoseProducerState  bool
	MayResetProducerState bool        // a replica without any producer state may become leader
	Corrupted             func() bool // reports whether stored records may be corrupt
	SegmentBaseOffsets    func(ledger.Partition) []int64
	BrokerConfig          func(name string) string // returns a static broker config, or ""
	TopicConfigs          *TopicConfigs            // topic configs as changed by clients
	CountRequest          func(key, version int16) // called when a request is sent
	// VetoesReassignment, if set, is called before a reassignment is requested. It reports whether
	// that could drop the last intact copy of a batch (rule O3).
	VetoesReassignment func(p ledger.Partition, replicas []int32) bool
	// CoordinatorEpoch identifies the term of the broker at address as the coordinator of group. ok
	// is false unless the broker is the coordinator and knows it.
	CoordinatorEpoch func(group, address string) (epoch int32, ok bool)
	// Stopping reports whether the broker at address was in controlled shutdown at any point since
	// the given time.
	Stopping func(address string, since task.Instant) bool
	// FaultInjected reports whether an injected request fault has affected a response of the broker
	// at address since the given time.
	FaultInjected func(address string, since task.Instant) bool
	// MetadataCurrentAt returns when the broker at address last had all committed metadata. It
	// applies only to clusters with a controller quorum.
	MetadataCurrentAt func(address string) task.Instant
	// RequestTimedOut is called when a request to address, sent at since, times out. isQueued
	// means that it, or a request before it on its connection, may have waited for another node.
	RequestTimedOut func(address, request string, since task.Instant, isQueued bool)
	// NeedsNoPeer reports whether the broker at address can respond without waiting for another node.
	NeedsNoPeer func(address string, request protocol.Message) bool
	// IsLeader reports whether the broker at address leads the partition. It returns false for a
	// deposed leader that is not yet aware of its successor.
	IsLeader func(p ledger.Partition, address string) bool
	// LeaderEpoch returns the epoch in which the broker at address leads the partition. ok is false
	// unless the broker is the leader and knows it.
	LeaderEpoch func(p ledger.Partition, address string) (number int32, ok bool)
	// ReorderedReplicas returns the assignments that leadership transfers have requested for the
	// partition. A delayed request can override a later reassignment.
	ReorderedReplicas func(p ledger.Partition) [][]int32
	// AllFenced reports whether every broker was fenced or shutting down at some point since the
	// given time.
	AllFenced func(since task.Instant) bool
	// TooFewBrokers reports whether the topic's first partition had more replicas than there were
	// registered brokers at any point since the given time.
	TooFewBrokers func(topic string, since task.Instant) bool
	// UnderMinISR reports whether the partition's ISR was smaller than min.insync.replicas at any
	// point since the given time.
	UnderMinISR func(p ledger.Partition, since task.Instant) bool
	// CorruptSince reports whether the partition's log on the broker at address may have been corrupt
	// at any point since the given time.
	CorruptSince func(p ledger.Partition, address string, since task.Instant) bool
	// ShareUnavailableUntil returns the last time at which the share group could not consume the
	// partition, because that partition, the group's or the one of its share state needed a fenced
	// broker, its leader was partitioned from the share coordinator, or its remote records were
	// unreadable. It returns 0 if there was no such time.
	ShareUnavailableUntil func(p ledger.Partition, group, stateKey string) task.Instant
	// UnjustifiedCoordinatorError explains why the broker at address had no reason to return the
	// coordinator error code for a request about a group or transactional ID. It returns "" if the
	// error may be legitimate. The request was sent at sentAt, and the broker's metadata was last
	// up to date at metadataAt.
	UnjustifiedCoordinatorError func(kind int8, key, address string, code protocol.Error, sentAt, metadataAt task.Instant) (why string)
	// CoordinatorSince reports whether the broker at address has been the coordinator of a group or
	// transactional ID, and known it, ever since the given time.
	CoordinatorSince func(kind int8, key, address string, since task.Instant) bool
	// FirstProducerID, if set, returns the lowest producer ID that no recovery has fenced (rule S50).
	FirstProducerID func() int64
	// ClockSkew returns the largest skew between brokers' wall clocks so far.
	ClockSkew func() time.Duration
	// OffsetRetention returns offsets.retention.minutes.
	OffsetRetention func() time.Duration
	// ConsumerSessionTimeout returns the brokers' session timeout for the consumer protocol
	// (KIP-848).
	ConsumerSessionTimeout func() time.Duration
	// Excused reports whether a fault since the given time explains what the check found at the
	// broker. address is "" if no one broker is concerned, and code is ErrNone if no error is.
	Excused func(check excuse.Check, address string, code protocol.Error, since task.Instant) bool
	// ExcusedAtGroupReplicas is Excused for the replicas of the group's partition of
	// __consumer_offsets.
	ExcusedAtGroupReplicas func(check excuse.Check, group string, code protocol.Error, since task.Instant) bool
	// Examined counts a case in which the check would ask Excused if something were wrong.
	Examined func(check excuse.Check, address string, since task.Instant)
	// FaultsEnded reports whether no more faults will be injected.
	FaultsEnded func() bool
	// CountCheck counts a case of a check that takes no excuses, and whether it could have failed.
	CountCheck func(name string, enforced bool)
	// UnjustifiedErrors is called with each request and its response, and describes the errors in
	// the response that have no valid cause. The request was sent at sentAt, and the broker's
	// metadata was last up to date at metadataAt.
	UnjustifiedErrors func(address string, request, response protocol.Message, sentAt, metadataAt task.Instant) (unjustified []string)
	// Incarnation returns a number that changes whenever the broker at address restarts.
	Incarnation func(address string) uint64
	// ImageEnd returns the end offset of the metadata image of the broker at address, or -1 if it is
	// unknown.
	ImageEnd func(address string) int64
	// MaxWriteLatency returns how long a write may take in the absence of faults.
	MaxWriteLatency func() time.Duration
	// Tiering returns the state of the partition's replica on the broker at address.
	Tiering func(p ledger.Partition, address string) TieringState
	// HasObjectStore is set if topics may be tiered.
	HasObjectStore bool
	// HasTransactions is set if any client in the run uses transactions.
	HasTransactions bool
	// Batches records what becomes of the planned batches.
	Batches ledger.OutcomeRecorder
}
