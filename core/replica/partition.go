package replica

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// Acks says what an answer to a produce request waits for.
type Acks int16

// The three settings of a producer.
const (
	AcksNone   Acks = 0
	AcksLeader Acks = 1
	AcksAll    Acks = -1
)

// role is what this broker is to a partition.
type role uint8

const (
	roleNone role = iota
	roleLeader
	roleFollower
)

// follower is what a leader knows of one of its followers.
type follower struct {
	durableEnd   record.Offset // what it last fetched from; -1 before it did in this epoch
	durableStart record.Offset // where its log starts, as it last said; -1 before it did
	backlog      backlog
	fetchProgress
}

// Partition is one replica of a partition on this broker.
type Partition struct {
	Topic string
	ID    int32
	Log   *storage.Log
	Rules ProduceConfig // for produced batches

	manager            *Manager
	traffic            *Traffic // of its topic
	role               role
	leader             int32
	epoch              record.LeaderEpoch
	epochStart         record.Offset // the log's end when we became leader
	diskFull           bool          // a follower's disk had none for what the leader sent last
	isr                []int32
	replicas           []int32
	replicationFactor  int // how many replicas it has, or had before its move
	minISR             int
	followers          ordered.Map[int32, *follower]
	highWatermark      record.Offset
	durableWaits       waitQueue   // acks=1
	commitWaits        waitQueue   // acks=all
	deleteWaits        waitQueue   // deletions
	visibilityWatchers watcherList // woken when what consumers may see changes, or leadership
	appendWatchers     watcherList // woken when the end grows
	appendedInStep     bool        // appended to in this step
	unlogged           unloggedChange
	fetchState         fetchState
	isrState           isrState
	throttle           replicaThrottle
	producerPacing

	verification verification
}

// Leader returns the leading broker's id and the epoch, as this broker knows them.
func (p *Partition) Leader() (int32, record.LeaderEpoch) { return p.leader, p.epoch }

// IsLeader says whether this broker leads.
func (p *Partition) IsLeader() bool { return p.role == roleLeader }

// HighWatermark returns the high watermark: exclusive, never above the stable end here.
func (p *Partition) HighWatermark() record.Offset { return p.highWatermark }

// VisibleEnd returns the end of what a consumer may be sent (rule S4).
func (p *Partition) VisibleEnd() record.Offset { return min(p.highWatermark, p.Log.DurableEnd()) }

// LastStableOffset returns the end of what a consumer of committed records may be sent: the last stable offset. Every transaction that began
// below it has ended.
func (p *Partition) LastStableOffset() record.Offset { return p.Log.LastStableOffset(p.VisibleEnd()) }

// EpochStart returns where the present leader epoch began. Below it the true high watermark may not be known yet.
func (p *Partition) EpochStart() record.Offset { return p.epochStart }

// CheckLeader says whether a client with this view of the epoch (-1: none) may be served by this broker as the leader.
// Errors: NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH.
func (p *Partition) CheckLeader(epoch int32) error {
	if epoch >= 0 && record.LeaderEpoch(epoch) < p.epoch {
		p.manager.env.Probe.Sometimes(env.ProbeEpochFenced)
		return protocol.ErrFencedLeaderEpoch
	}
	if epoch >= 0 && record.LeaderEpoch(epoch) > p.epoch {
		return protocol.ErrUnknownLeaderEpoch
	}
	if p.role != roleLeader {
		return protocol.ErrNotLeaderOrFollower
	}
	return nil
}

// CheckReplica says whether a client with this view of the epoch may read here: from the leader, or from a follower that knows the same
// leader. Errors: as CheckLeader.
func (p *Partition) CheckReplica(epoch int32) error {
	if err := p.CheckLeader(epoch); p.role != roleFollower || !errors.Is(err, protocol.ErrNotLeaderOrFollower) {
		return err
	}
	return nil
}

// Appended says where a batch went.
type Appended struct {
	Base      record.Offset
	End       record.Offset // what to wait for
	Duplicate bool          // it repeats one that is there: Base, End and Timestamp are of the first
	Timestamp int64         // only then: the greatest of its records
}

// Append appends a client's batch, or finds that it repeats one. p is copied.
// Errors: NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, the producer's, MESSAGE_TOO_LARGE, KAFKA_STORAGE_ERROR; storage.ErrBusy: try
// again when there is room.
func (p *Partition) Append(batch []byte, h record.Header, acks Acks) (Appended, error) {
	if p.role != roleLeader {
		return Appended{}, protocol.ErrNotLeaderOrFollower
	}
	isUnderMinISR := len(p.isr) < p.effectiveMinISR()
	if mutant.On(mutant.UnheardNotCounted) && p.fetchingISRCount() < p.effectiveMinISR() {
		isUnderMinISR = true
	}
	if acks == AcksAll && isUnderMinISR {
		return Appended{}, fmt.Errorf("%w: %d of min.insync.replicas=%d are in sync",
			protocol.ErrNotEnoughReplicas, len(p.isr), p.effectiveMinISR())
	}
	duplicate, err := p.Log.CheckProducer(&h)
	if err != nil {
		return Appended{}, err
	}
	if duplicate != nil {
		p.manager.env.Probe.Sometimes(env.ProbeProduceDuplicate)
		return Appended{duplicate.Base, duplicate.End, true, duplicate.Timestamp}, nil
	}
	p.updateCaughtUpTimes()
	base, err := p.Log.AppendAsLeader(batch, h, p.epoch)
	if err != nil {
		return Appended{}, appendError(err)
	}
	p.traffic.recordProduce(&h, len(batch))
	p.markAppended()
	return Appended{Base: base, End: p.Log.End()}, nil
}

// appendError is what clients are told when the log does not take a batch.
func appendError(err error) error {
	switch {
	case err == nil || errors.Is(err, storage.ErrBusy) || errors.Is(err, protocol.ErrMessageTooLarge):
		return err
	case errors.Is(err, storage.ErrStopping): // as in Kafka, whose brokers hand their partitions over first
		return fmt.Errorf("%w: %w", protocol.ErrNotLeaderOrFollower, err)
	}
	return fmt.Errorf("%w: %w", protocol.ErrKafkaStorageError, err)
}

// CheckAppend says whether a batch of this size can be appended now with acks=all: in the same step it then is. Errors: as Append.
func (p *Partition) CheckAppend(bytes int) error {
	if p.role != roleLeader {
		return protocol.ErrNotLeaderOrFollower
	}
	if len(p.isr) < p.effectiveMinISR() {
		return protocol.ErrNotEnoughReplicas
	}
	return appendError(p.Log.CheckCapacity(bytes))
}

// AwaitJournalSpace has f called once, in a later step, when an append that was refused for want of room should be tried again.
func (p *Partition) AwaitJournalSpace(f func()) { p.manager.directory.AwaitCapacity(f) }

// Await ends the wait when the acknowledgement is due: at once, or when what it waits for has happened. Its error is
// NOT_LEADER_OR_FOLLOWER when this broker stops leading before.
func (p *Partition) Await(a Appended, acks Acks, w *Wait) {
	queue := &p.durableWaits
	reached := p.Log.DurableEnd()
	if acks == AcksAll {
		queue, reached = &p.commitWaits, p.highWatermark
	}
	if mutant.On(mutant.DuplicateAnsweredEarly) && a.Duplicate {
		reached = a.End
	}
	if reached >= a.End {
		w.done(nil)
		return
	}
	if a.Duplicate {
		p.manager.env.Probe.Sometimes(env.ProbeProduceDuplicateParked)
	}
	p.manager.env.Probe.Sometimes(env.ProbeProduceParked)
	queue.add(w, a.End)
}

// fetchingISRCount returns how many replicas in sync this leader has heard of, with itself.
func (p *Partition) fetchingISRCount() int {
	n := 1
	for _, id := range p.isr {
		if f := p.followers.At(id); f != nil && f.durableEnd >= 0 {
			n++
		}
	}
	return n
}

// effectiveMinISR returns how many replicas must be in sync: min.insync.replicas, but no more than there are. Those that a move adds count
// from its end on: a partition takes records while it is moved.
func (p *Partition) effectiveMinISR() int { return min(p.minISR, p.replicationFactor) }

// markAppended remembers that followers have something to fetch; they are woken at the end of the step, so that one answer
// carries all of it.
func (p *Partition) markAppended() {
	if !p.appendedInStep {
		p.appendedInStep = true
		p.manager.appendedInStep = append(p.manager.appendedInStep, p)
	}
}

// onDurable is told that the log's stable end moved, or its stable start.
func (p *Partition) onDurable() {
	switch p.role {
	case roleLeader:
		if p.durableWaits.completeUpTo(p.Log.DurableEnd()) {
			p.manager.env.Probe.Sometimes(env.ProbeProduceCompletedAtDurableEnd)
		}
		p.advanceHighWatermark()
		p.completeDeleteWaits()
	case roleFollower:
		p.updateFollowerHighWatermark()
		p.markFetchDirty()
		p.fetchState.fetcher.wake.Raise()
	case roleNone:
	}
}

// advanceHighWatermark moves the high watermark as far as the ISR allows (rule S3).
func (p *Partition) advanceHighWatermark() {
	if p.role != roleLeader || len(p.isr) < p.effectiveMinISR() {
		return
	}
	least, isr := p.Log.DurableEnd(), p.maximalISR()
	if mutant.On(mutant.WatermarkOfTooFew) {
		isr = isr[1:]
	}
	if mutant.On(mutant.AbsentWaitedFor) {
		isr = p.replicas
	}
	for _, id := range isr {
		if id == p.manager.self {
			continue
		}
		f := p.followers.At(id)
		if f == nil {
			return
		}
		least = min(least, f.durableEnd)
	}
	if least > p.highWatermark {
		p.setHighWatermark(least)
	}
}

func (p *Partition) setHighWatermark(to record.Offset) {
	assert.That(to <= p.Log.DurableEnd(), "the high watermark does not pass the stable end")
	p.highWatermark = to
	p.Log.AdvanceHighWatermark(to)
	if p.role == roleLeader {
		p.commitWaits.completeUpTo(to)
	}
	p.visibilityWatchers.wakeWithProbe(p.manager.env.Probe, env.ProbeFetchWokenByHighWatermark)
}

// FollowerFetched is told that a follower fetched from the offset: everything below it is stable there (rule S2), and so
// is the start of its log, or -1 if it did not say.
func (p *Partition) FollowerFetched(id int32, durableEnd, durableStart record.Offset) {
	f := p.followers.At(id)
	if f == nil || durableEnd > p.Log.End() {
		return
	}
	p.manager.env.Probe.Sometimes(env.ProbeFollowerFetched)
	advanced := durableEnd > f.durableEnd
	f.durableEnd, f.durableStart = durableEnd, durableStart
	f.recordFetch(p.manager.env.Loop.Now(), durableEnd, p.Log.End())
	if advanced {
		p.creditFetch(id, f)
	}
	p.advanceHighWatermark()
	p.completeDeleteWaits()
	if !slices.Contains(p.isr, id) || p.lacksCommitted(durableEnd) {
		p.maybeAlterISR()
	}
	p.maybeVerifyISR()
}

// FollowerOffsets returns where the follower's log starts and ends, as it last reported to this leader; the end is -1 if it did not.
func (p *Partition) FollowerOffsets(id int32) (start, end record.Offset) {
	if f := p.followers.At(id); f != nil {
		return f.durableStart, f.durableEnd
	}
	return -1, -1
}

// ISR returns the in-sync replicas as this broker knows them.
func (p *Partition) ISR() []int32 { return p.isr }

// ReplicaCounts returns, of a leader, how many replicas are in sync, how many there are, and how many acks=all needs.
func (p *Partition) ReplicaCounts() (inSync, replicas, least int) {
	return len(p.isr), len(p.replicas), p.effectiveMinISR()
}

// IsInSync says whether the broker is one of them.
func (p *Partition) IsInSync(id int32) bool { return slices.Contains(p.isr, id) }

// applyMetadata takes over what the image says of the partition.
func (p *Partition) applyMetadata(m *metadata.Partition, minISR int) {
	before := p.isr
	p.replicas, p.isr, p.minISR, p.replicationFactor = m.Replicas, m.ISR, minISR, len(m.Before())
	if mutant.On(mutant.CopyNeededForWrites) {
		p.replicationFactor = len(m.Replicas)
	}
	p.applyPartitionEpoch(m.PartitionEpoch)
	p.applyUnverified(m)
	epoch := record.LeaderEpoch(m.LeaderEpoch)
	was := p.role
	changed := epoch != p.epoch || m.Leader != p.leader
	if !changed {
		p.markFetchDirty()
		p.addMissingFollowers()
		p.logISRChange(before)
		if mutant.On(mutant.ShrunkTimesOut) && len(p.isr) < len(before) {
			p.commitWaits.failAll(protocol.ErrRequestTimedOut)
		}
		if mutant.On(mutant.ShrunkUnnoticed) {
			return
		}
		p.advanceHighWatermark()
		return
	}
	assert.That(epoch >= p.epoch, "leader epochs do not go back")
	p.stopFollowing()
	p.epoch, p.leader, p.diskFull = epoch, m.Leader, false
	p.manager.env.Probe.Sometimes(env.ProbeLeaderChanged)
	switch {
	case m.Leader == p.manager.self:
		p.becomeLeader()
	case m.Leader == metadata.NoLeader:
		p.role = roleNone
	default:
		p.role = roleFollower
		if mutant.On(mutant.CutToHighWatermark) {
			p.truncate(p.highWatermark)
		}
		p.resetIfCorrupt()
		p.startFollowing(p.manager.fetcherOf(m.Leader))
	}
	if was == roleLeader && p.role != roleLeader {
		if p.durableWaits.hasWaits() || p.commitWaits.hasWaits() {
			p.manager.env.Probe.Sometimes(env.ProbeProduceLostLeader)
		}
		if p.deleteWaits.hasWaits() {
			p.manager.env.Probe.Sometimes(env.ProbeDeletionLostLeader)
		}
		p.durableWaits.failAll(protocol.ErrNotLeaderOrFollower)
		p.commitWaits.failAll(protocol.ErrNotLeaderOrFollower)
		p.deleteWaits.failAll(protocol.ErrNotLeaderOrFollower)
	}
	p.logRoleChange()
	p.logISRChange(before)
	p.visibilityWatchers.wakeWithProbe(p.manager.env.Probe, env.ProbeFetchWokenByLeader)
	p.appendWatchers.wake()
	p.manager.notifyLeaderChange(p)
}

// becomeLeader begins the epoch in the log at once, even if nothing will be written in it (KAFKA-7415).
func (p *Partition) becomeLeader() {
	p.role = roleLeader
	p.epochStart, p.chargedEnd = p.Log.End(), 0
	if p.epoch > p.Log.Epochs().Latest() {
		p.Log.BeginEpoch(p.epoch)
	}
	p.followers = ordered.Map[int32, *follower]{}
	p.addMissingFollowers()
	p.advanceHighWatermark()
}

// addMissingFollowers makes a leader know all of its followers: a move adds some within an epoch. When one goes, there is a new epoch.
func (p *Partition) addMissingFollowers() {
	for _, id := range p.replicas {
		if _, known := p.followers.Get(id); p.role == roleLeader && id != p.manager.self && !known {
			p.followers.Set(id, &follower{durableEnd: -1, durableStart: -1, fetchProgress: fetchProgress{lastCaughtUpTime: p.manager.env.Loop.Now(), brokerEpoch: -1}})
		}
	}
}
