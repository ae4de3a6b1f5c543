package replica

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/internal/leaderrecovery"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Acks is a produce request's acks value, which determines what the response waits for.
type Acks int16

// The valid acks values.
const (
	AcksNone   Acks = 0
	AcksLeader Acks = 1
	AcksAll    Acks = -1
)

// role is this broker's role for a partition.
type role uint8

const (
	roleNone role = iota
	roleLeader
	roleFollower
)

func (r role) String() string { return [...]string{"none", "leader", "follower"}[r] }

// follower is the leader's state for one follower.
type follower struct {
	durableEnd   record.Offset // the follower's last fetch offset, or -1 before its first fetch in this leader epoch
	durableStart record.Offset // the follower's last reported log start offset, or -1
	backlog      backlog
	cleanup      cleanupReport
	startBySize  record.Offset // from the fetch that brought cleanup; negative if it had none
	fetchProgress

	needsEpochStart bool // it has not stored this leader epoch yet (rule S27)

	movedAt  task.Instant // when durableEnd last changed
	logCheck *logCheck    // set while the follower waits to copy the log again (rule S33)
}

// Partition is one replica of a partition on this broker.
type Partition struct {
	Topic string
	ID    int32
	Log   *storage.Log
	Rules ProduceConfig

	manager            *Manager
	traffic            *Traffic // the traffic counters of the partition's topic
	role               role
	leader             int32
	epoch              record.LeaderEpoch
	epochStart         record.Offset // the log end offset when this broker became leader
	leaderSince        record.Offset // the end of the metadata that made this broker the leader
	deletedBelow       record.Offset // leader only: a log start offset that DeleteRecords may have confirmed
	diskFull           bool          // follower only: the last append failed because the disk is full
	isr                []int32
	elr                []int32 // eligible leader replicas (KIP-966)
	replicas           []int32
	replicationFactor  int // excludes replicas that a reassignment is adding
	minISR             int
	followers          ordered.Map[int32, *follower]
	highWatermark      record.Offset
	durableWaits       waitQueue   // acks=1 produces
	commitWaits        waitQueue   // acks=all produces
	deleteWaits        waitQueue   // DeleteRecords requests
	visibilityWatchers watcherList // woken when the visible range or the leader changes
	appendWatchers     watcherList // woken when the log end advances
	appendedInStep     bool
	unlogged           unloggedChange
	fetchState         fetchState
	isrState           isrState
	handover           handover
	throttle           replicaThrottle
	fences             producerFences
	producerPacing

	verification verification
	lastReport   peerReport
	isRecovering bool                     // as in the metadata
	recovery     *leaderrecovery.Recovery // set while this broker is elected, but waits for the object store
	divergedIn   record.LeaderEpoch       // follower only: the last epoch in which a truncation awaited its copy
}

// Leader returns the leader's ID and epoch as known to this broker.
func (p *Partition) Leader() (int32, record.LeaderEpoch) { return p.leader, p.epoch }

// IsLeader reports whether this broker is the leader.
func (p *Partition) IsLeader() bool { return p.role == roleLeader }

// HighWatermark returns the high watermark, which never exceeds the local durable end offset.
func (p *Partition) HighWatermark() record.Offset { return p.highWatermark }

// VisibleEnd returns the offset below which consumers may read (rule S4).
func (p *Partition) VisibleEnd() record.Offset { return min(p.highWatermark, p.Log.DurableEnd()) }

// LastStableOffset returns the offset below which read_committed consumers may read. Every
// transaction that started below it has ended.
func (p *Partition) LastStableOffset() record.Offset { return p.Log.LastStableOffset(p.VisibleEnd()) }

// EpochStart returns the start offset of the current leader epoch. Until the high watermark reaches
// it, the true high watermark may be unknown.
func (p *Partition) EpochStart() record.Offset { return p.epochStart }

// IsInPendingGap reports whether the next append skips the offset (rule S53). A consumer at such a
// position must wait, because its reset policy could skip the records that arrive meanwhile.
func (p *Partition) IsInPendingGap(offset record.Offset) bool {
	return p.Log.End() < offset && offset <= p.Log.End()+p.Log.PendingGap(p.epoch)
}

// FetchLag returns how many offsets a follower ends below the last high watermark that it has received.
func (p *Partition) FetchLag() int64 {
	if p.role != roleFollower {
		return 0
	}
	return int64(max(p.fetchState.leaderHighWatermark-p.Log.End(), 0))
}

// LeaderSince returns a metadata offset at which this broker led the partition in its current epoch.
func (p *Partition) LeaderSince() record.Offset { return p.leaderSince }

// CheckLeader checks that this broker is the leader in the client's epoch (-1 matches any). Errors:
// NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH.
func (p *Partition) CheckLeader(epoch int32) error {
	if epoch >= 0 && record.LeaderEpoch(epoch) < p.epoch {
		p.manager.env.Probe.Hit(simhook.ProbeEpochFenced)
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

// CheckReplica checks that this broker is the leader or a follower in the client's leader epoch. It
// is for consumer reads, and returns the errors of CheckLeader.
func (p *Partition) CheckReplica(epoch int32) error {
	if err := p.CheckLeader(epoch); p.role != roleFollower || !errors.Is(err, protocol.ErrNotLeaderOrFollower) {
		return err
	}
	return nil
}

// Appended is the result of an append.
type Appended struct {
	Base      record.Offset
	End       record.Offset // the offset that the acknowledgment waits for
	Duplicate bool          // the batch is a retry; Base, End and Timestamp describe the original
	Timestamp int64         // the original's max timestamp; set only for a duplicate
}

// Append appends a copy of a client's batch, or detects that it is a duplicate. Errors:
// NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, producer epoch and sequence errors,
// POLICY_VIOLATION, MESSAGE_TOO_LARGE, KAFKA_STORAGE_ERROR. After storage.ErrBusy, retry with
// AwaitJournalSpace.
func (p *Partition) Append(batch []byte, h record.Header, acks Acks) (Appended, error) {
	if p.role != roleLeader {
		return Appended{}, protocol.ErrNotLeaderOrFollower
	}
	isUnderMinISR := len(p.isr) < p.effectiveMinISR()
	if mutant.On(mutant.UnheardNotCounted) && p.fetchingISRCount() < p.effectiveMinISR() {
		isUnderMinISR = true
	}
	if acks == AcksAll && isUnderMinISR {
		return Appended{}, fmt.Errorf("%w: ISR size %d is below min.insync.replicas=%d",
			protocol.ErrNotEnoughReplicas, len(p.isr), p.effectiveMinISR())
	}
	duplicate, err := p.Log.CheckProducer(&h)
	if err != nil {
		return Appended{}, err
	}
	if duplicate != nil {
		if err := p.checkRetryInTransaction(&h, duplicate); err != nil {
			return Appended{}, err
		}
		p.manager.env.Probe.Hit(simhook.ProbeProduceDuplicate)
		return Appended{duplicate.Base, duplicate.End, true, duplicate.Timestamp}, nil
	}
	if err := p.checkProducerLimit(&h); err != nil {
		return Appended{}, err
	}
	p.updateCaughtUpTimes()
	base, err := p.Log.AppendAsLeader(batch, h, p.epoch)
	if err != nil {
		return Appended{}, appendError(err)
	}
	if observe := p.manager.options.OnAppend; observe != nil {
		observe(p, base, batch)
	}
	p.traffic.recordProduce(&h, len(batch))
	p.markAppended()
	return Appended{Base: base, End: p.Log.End()}, nil
}

// checkRetryInTransaction accepts a transactional retry only if its original is in the open
// transaction. Otherwise the producer would commit without the acknowledged records. Such a batch
// comes from a new producer whose coordinator has lost records, and has issued an epoch again.
func (p *Partition) checkRetryInTransaction(h *record.Header, original *storage.Duplicate) error {
	start := p.Log.TransactionStart(h.ProducerID)
	if !h.Attributes.IsTransactional() || start >= 0 && original.End > start {
		return nil
	}
	return fmt.Errorf("%w: producer %d has used sequence %d at offset %d, before its current transaction",
		protocol.ErrOutOfOrderSequenceNumber, h.ProducerID, h.BaseSequence, original.Base)
}

// appendError maps a log error to the error for clients.
func appendError(err error) error {
	switch {
	case err == nil || errors.Is(err, storage.ErrBusy) || errors.Is(err, protocol.ErrMessageTooLarge):
		return err
	case errors.Is(err, storage.ErrStopping): // as in Kafka, where a stopping broker first gives up leadership
		return fmt.Errorf("%w: %w", protocol.ErrNotLeaderOrFollower, err)
	}
	return fmt.Errorf("%w: %w", protocol.ErrKafkaStorageError, err)
}

// CheckAppend checks whether a batch of this size can be appended with acks=all. The result holds
// for the rest of the step. Errors: as for Append.
func (p *Partition) CheckAppend(bytes int) error {
	if p.role != roleLeader {
		return protocol.ErrNotLeaderOrFollower
	}
	if len(p.isr) < p.effectiveMinISR() {
		return protocol.ErrNotEnoughReplicas
	}
	return appendError(p.Log.CheckCapacity(bytes))
}

// AwaitJournalSpace calls f once, in a later step, when an append that failed with storage.ErrBusy
// should be retried.
func (p *Partition) AwaitJournalSpace(f func()) { p.manager.directory.AwaitCapacity(f) }

// Await completes the wait, possibly immediately, when the append may be acknowledged. The wait
// fails with NOT_LEADER_OR_FOLLOWER if this broker loses leadership first.
func (p *Partition) Await(a Appended, acks Acks, w *Wait) {
	queue := &p.durableWaits
	reached := p.Log.DurableEnd()
	if acks == AcksAll {
		queue, reached = &p.commitWaits, p.highWatermark
	}
	if mutant.On(mutant.DuplicateAnsweredEarly) && a.Duplicate {
		reached = a.End
	}
	if mutant.On(mutant.AcknowledgedByLeaderAlone) && a.Duplicate {
		reached = p.Log.DurableEnd()
	}
	if reached >= a.End {
		assert.AtMost(a.End, max(p.Log.DurableEnd(), p.highWatermark), p.Log.Name, "only durable records are acknowledged")
		w.done(nil)
		return
	}
	if a.Duplicate {
		p.manager.env.Probe.Hit(simhook.ProbeProduceDuplicateParked)
	}
	p.manager.env.Probe.Hit(simhook.ProbeProduceParked)
	queue.add(w, a.End)
}

// effectiveMinISR returns min.insync.replicas, capped at the replication factor. Replicas added by
// a reassignment count only once it completes, so that the partition stays writable.
func (p *Partition) effectiveMinISR() int { return min(p.minISR, p.replicationFactor) }

// markAppended schedules the wakeup of follower fetches for the end of the step, so that one
// response carries all appends of the step.
func (p *Partition) markAppended() {
	if !p.appendedInStep {
		p.appendedInStep = true
		p.manager.appendedInStep = append(p.manager.appendedInStep, p)
	}
}

// onDurable is called when the log's durable end or start offset has advanced.
func (p *Partition) onDurable() {
	p.maybeRepair()
	// Remote records are committed, even if the leader has changed since a bootstrap.
	if remoteEnd := min(p.Log.LocalStart(), p.Log.DurableEnd()); p.Log.HasRemote() && remoteEnd > p.highWatermark {
		p.setHighWatermark(remoteEnd)
	}
	switch p.role {
	case roleLeader:
		if p.durableWaits.completeUpTo(p.Log.DurableEnd()) {
			p.manager.env.Probe.Hit(simhook.ProbeProduceCompletedAtDurableEnd)
		}
		p.advanceHighWatermark()
		p.completeDeleteWaits()
	case roleFollower:
		p.updateFollowerHighWatermark()
		p.endBacklogWrite()
		p.markFetchDirty()
		p.fetchState.fetcher.wake.Raise()
	case roleNone:
	}
}

// advanceHighWatermark advances the high watermark as far as the maximal ISR allows (rule S3).
func (p *Partition) advanceHighWatermark() {
	if p.role != roleLeader {
		return
	}
	to := p.committableEnd()
	if to > p.highWatermark {
		p.assertCommittable(to)
	}
	if commit := p.manager.options.Variant.Commit; commit != nil {
		to = commit(p, max(to, p.highWatermark))
	}
	if to > p.highWatermark {
		p.setHighWatermark(to)
	}
}

// committableEnd returns the offset up to which the leader and its maximal ISR are durable, or -1
// if nothing may be committed.
func (p *Partition) committableEnd() record.Offset {
	isUnderMinISR := len(p.isr) < p.effectiveMinISR()
	if mutant.On(mutant.WatermarkUnderMinISR) {
		isUnderMinISR = false
	}
	if isUnderMinISR || !p.hasStoredEpoch() {
		return -1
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
		if f == nil || f.needsEpochStart {
			return -1
		}
		least = min(least, f.durableEnd)
	}
	return least
}

func (p *Partition) setHighWatermark(to record.Offset) {
	assert.AtMost(to, p.Log.DurableEnd(), p.Log.Name, "the high watermark must not exceed the durable end offset")
	assert.AtLeast(to, p.highWatermark, p.Log.Name, "only a truncation lowers the high watermark")
	p.highWatermark = to
	p.Log.AdvanceHighWatermark(to)
	p.observe()
	if p.role == roleLeader {
		p.commitWaits.completeUpTo(to)
	}
	p.visibilityWatchers.wakeWithProbe(p.manager.env.Probe, simhook.ProbeFetchWokenByHighWatermark)
}

// FollowerFetched records a follower's fetch offset and log start offset, both of which are durable
// on the follower (rule S2). The start is -1 if it was not reported.
func (p *Partition) FollowerFetched(id int32, durableEnd, durableStart record.Offset) {
	f := p.followers.At(id)
	if f == nil || durableEnd > p.Log.End() {
		return
	}
	p.manager.env.Probe.Hit(simhook.ProbeFollowerFetched)
	advanced, committed := durableEnd > f.durableEnd, p.highWatermark
	if durableEnd != f.durableEnd {
		f.movedAt = p.manager.env.Loop.Now()
	}
	f.durableEnd, f.durableStart = durableEnd, durableStart
	f.recordFetch(p.manager.env.Loop.Now(), durableEnd, p.Log.End())
	if advanced {
		p.creditFetch(id, f)
	}
	p.advanceHighWatermark()
	if mutant.On(mutant.WatermarkFollowsLaggard) {
		p.highWatermark = min(p.highWatermark, durableEnd)
	}
	assert.AtLeast(p.highWatermark, committed, p.Log.Name, "a fetch must not lower the high watermark")
	p.completeDeleteWaits()
	if !slices.Contains(p.isr, id) || p.lacksCommitted(durableEnd) {
		p.maybeAlterISR()
	}
	p.maybeVerifyISR()
}

// FollowerOffsets returns the follower's last reported log start and end offsets. The end is -1 if
// it has not fetched.
func (p *Partition) FollowerOffsets(id int32) (start, end record.Offset) {
	if f := p.followers.At(id); f != nil {
		return f.durableStart, f.durableEnd
	}
	return -1, -1
}

// ISR returns the in-sync replicas as known to this broker.
func (p *Partition) ISR() []int32 { return p.isr }

// ReplicaCounts returns a leader's ISR size, its number of replicas and its effective
// min.insync.replicas.
func (p *Partition) ReplicaCounts() (inSync, replicas, least int) {
	return len(p.isr), len(p.replicas), p.effectiveMinISR()
}

// IsInSync reports whether the broker is in the ISR.
func (p *Partition) IsInSync(id int32) bool { return slices.Contains(p.isr, id) }

// applyMetadata applies the partition's state from the metadata image.
func (p *Partition) applyMetadata(m *metadata.Partition, minISR int) {
	p.observe()
	before := p.isr
	p.replicas, p.isr, p.elr, p.minISR, p.replicationFactor = m.Replicas, m.ISR, m.ELR, minISR, len(m.Before())
	if mutant.On(mutant.CopyNeededForWrites) {
		p.replicationFactor = len(m.Replicas)
	}
	p.applyPartitionEpoch(m.PartitionEpoch)
	p.applyUnverified(m)
	p.isRecovering = m.Recovering
	epoch := record.LeaderEpoch(m.LeaderEpoch)
	was := p.role
	changed := epoch != p.epoch || m.Leader != p.leader
	p.updateHandover(changed)
	if !changed {
		p.maybeStoreEpoch()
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
	assert.AtLeast(epoch, p.epoch, p.Log.Name, "leader epochs must not decrease")
	assert.That(epoch >= p.epoch, "leader epochs must not decrease") // also while a mutant is enabled
	p.stopFollowing()
	p.epoch, p.leader, p.diskFull, p.recovery = epoch, m.Leader, false, nil
	p.manager.env.Probe.Hit(simhook.ProbeLeaderChanged)
	logEnd := p.Log.End()
	switch {
	case m.Leader == p.manager.self && p.mayLackUploadedRecords():
		p.beginRecovery()
	case m.Leader == p.manager.self:
		p.becomeLeader()
		if p.isMarkedOnlyReplica() {
			p.maybeAlterISR()
		}
	case m.Leader == metadata.NoLeader:
		p.role = roleNone
		if mutant.On(mutant.LeaderlessEpochReset) {
			p.epoch = 0
		}
	default:
		p.role = roleFollower
		if mutant.On(mutant.CutToHighWatermark) {
			p.highWatermark = p.Log.Truncate(p.highWatermark)
		}
		p.startFollowing(p.manager.fetcherOf(m.Leader))
	}
	assert.Equal(p.epoch, epoch, p.Log.Name, "a replica must be in the leader epoch of the metadata")
	assert.AtLeast(p.Log.End(), logEnd, p.Log.Name, "a change of role must not truncate the log")
	if was == roleLeader && p.role != roleLeader {
		if p.durableWaits.hasWaits() || p.commitWaits.hasWaits() {
			p.manager.env.Probe.Hit(simhook.ProbeProduceLostLeader)
		}
		if p.deleteWaits.hasWaits() {
			p.manager.env.Probe.Hit(simhook.ProbeDeletionLostLeader)
		}
		if mutant.On(mutant.DeposedLeaderAcknowledges) {
			p.commitWaits.failAll(nil)
		}
		p.durableWaits.failAll(protocol.ErrNotLeaderOrFollower)
		p.commitWaits.failAll(protocol.ErrNotLeaderOrFollower)
		p.deleteWaits.failAll(protocol.ErrNotLeaderOrFollower)
	}
	p.logRoleChange()
	p.logISRChange(before)
	p.visibilityWatchers.wakeWithProbe(p.manager.env.Probe, simhook.ProbeFetchWokenByLeader)
	p.appendWatchers.wake()
	p.manager.notifyLeaderChange(p)
}

// becomeLeader records the new leader epoch in the log immediately, even if no record is ever
// written in it (KAFKA-7415).
func (p *Partition) becomeLeader() {
	if mutant.On(mutant.LeaderTruncates) && p.highWatermark > p.Log.Start() {
		p.highWatermark = p.Log.Truncate(p.highWatermark)
	}
	p.role, p.leaderSince = roleLeader, p.manager.metadataEnd
	p.fences = producerFences{ledSince: p.manager.env.Loop.Now()}
	p.epochStart, p.deletedBelow, p.chargedEnd = p.Log.End(), p.Log.Start(), 0
	isNewEpoch := p.epoch > p.Log.Epochs().Latest()
	if mutant.On(mutant.EmptyEpochUnrecorded) {
		isNewEpoch = false
	}
	if isNewEpoch {
		p.Log.BeginEpoch(p.epoch)
	}
	assert.AtLeast(p.Log.Epochs().Latest(), p.epoch, p.Log.Name, "a leader must have recorded its epoch")
	p.maybeStoreEpoch()
	p.followers = ordered.Map[int32, *follower]{}
	p.addMissingFollowers()
	p.advanceHighWatermark()
}

// addMissingFollowers creates the leader's state for new followers. A reassignment adds replicas
// within a leader epoch, whereas a removal starts a new epoch.
func (p *Partition) addMissingFollowers() {
	for _, id := range p.replicas {
		if _, known := p.followers.Get(id); p.role == roleLeader && id != p.manager.self && !known {
			now := p.manager.env.Loop.Now()
			p.followers.Set(id, &follower{
				durableEnd: -1, durableStart: -1, movedAt: now, fetchProgress: fetchProgress{lastCaughtUpTime: now, brokerEpoch: -1},
			})
			if mutant.On(mutant.FollowersAssumedCurrent) {
				p.followers.At(id).durableEnd = p.Log.End()
			}
		}
	}
}
