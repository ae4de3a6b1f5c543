package excuse

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"barnabas/core/task"
)

// Key identifies a partition by topic ID and index.
type Key struct {
	Topic     [16]byte
	Partition int32
}

// NoLeader is the Leader of a partition without one.
const NoLeader = -1

// PartitionState is the committed metadata of a partition.
type PartitionState struct {
	Key                 Key
	Epoch               int32 // the partition epoch
	Leader, LeaderEpoch int32
	Replicas, ISR, ELR  []int32
	MinISR              int     // min.insync.replicas, but at most the replication factor
	Unverified          []int32 // members of the ISR or the ELR that have crashed, and not caught up since
	CaughtUp            []int32 // the followers that have the whole log of the leader, intact
	Stale               []int32 // the running brokers that have not applied this metadata
	AwaitsStore         bool    // it is tiered, and the metadata marks its leader as recovering (rule R12)
}

// partition is the history of a partition.
type partition struct {
	leaderless, underMinISR, needsFenced state
	epoch                                int32
	changedAt, previousChangeAt          task.Instant
	leaderEpoch                          int32
	isr                                  []int32
	joinedAt                             map[int32]task.Instant // the followers that joined the ISR in that epoch
}

// replica identifies a partition's log on one broker.
type replica struct {
	Key
	broker int32
}

// SetPartition records a change of a partition.
func (m *Availability) SetPartition(p PartitionState) {
	h, now := m.partitions[p.Key], m.now()
	if h == nil {
		h = &partition{leaderless: state(now), changedAt: now, leaderEpoch: -1, joinedAt: make(map[int32]task.Instant)}
		m.partitions[p.Key] = h
	}
	if p.Epoch != h.epoch {
		h.epoch, h.changedAt, h.previousChangeAt = p.Epoch, now, h.changedAt
	}
	h.trackJoins(p, now)
	h.leaderless.set(p.Leader == NoLeader, now)
	h.underMinISR.set(len(p.ISR) < p.MinISR, now)
	h.needsFenced.set(p.NeedsAbsentMember(func(id int32) bool { return m.node(id).fenced.holds() }), now)
	if h.leaderless.holds() || h.underMinISR.holds() {
		m.degraded[p.Key] = true
	} else {
		delete(m.degraded, p.Key)
	}
	m.anyIsDegraded.set(len(m.degraded) > 0, now)
}

func (h *partition) trackJoins(p PartitionState, now task.Instant) {
	for _, id := range p.ISR {
		if !slices.Contains(h.isr, id) {
			h.joinedAt[id] = now
		}
	}
	if p.LeaderEpoch != h.leaderEpoch {
		clear(h.joinedAt)
	}
	h.leaderEpoch, h.isr = p.LeaderEpoch, append(h.isr[:0], p.ISR...)
}

// DropDeleted forgets that partitions which no longer exist are degraded.
func (m *Availability) DropDeleted(exists func(Key) bool) {
	maps.DeleteFunc(m.degraded, func(key Key, _ bool) bool { return !exists(key) })
	m.anyIsDegraded.set(len(m.degraded) > 0, m.now())
}

// NeedsAbsentMember reports whether the partition cannot get a leader until an absent member of its
// ISR or ELR returns. Unverified logs are compared, which takes two members if there are two (rule
// S10).
func (p PartitionState) NeedsAbsentMember(isAbsent func(id int32) bool) bool {
	if p.Leader != NoLeader {
		return false
	}
	members, needed := slices.Concat(p.ISR, p.ELR), 1
	if len(p.Unverified) > 0 {
		needed = 2
	}
	needed = min(needed, len(members))
	return len(slices.DeleteFunc(members, isAbsent)) < needed
}

func (m *Availability) history(key Key) partition {
	if h := m.partitions[key]; h != nil {
		return *h
	}
	return partition{}
}

// changedAt returns when the partition got this metadata, which is its latest or the one before.
func (m *Availability) changedAt(p PartitionState) task.Instant {
	h := m.history(p.Key)
	if p.Epoch != h.epoch {
		return h.previousChangeAt
	}
	return h.changedAt
}

// LeaderlessUntil returns when the partition last had no leader or did not exist. Like the next two
// methods, it returns Never while the state lasts, and 0 if it has never occurred.
func (m *Availability) LeaderlessUntil(key Key) task.Instant {
	return task.Instant(m.history(key).leaderless)
}

// UnderMinISRUntil returns when the partition's ISR was last below its minimum size.
func (m *Availability) UnderMinISRUntil(key Key) task.Instant {
	return task.Instant(m.history(key).underMinISR)
}

// NeedsFencedUntil returns when the partition last waited for the return of a fenced broker.
func (m *Availability) NeedsFencedUntil(key Key) task.Instant {
	return task.Instant(m.history(key).needsFenced)
}

// RecordCorruption records that the broker's replica has offsets offline now.
func (m *Availability) RecordCorruption(key Key, broker int32) {
	m.corruptAt[replica{key, broker}] = m.now()
}

// Log says whether the broker's replica had to be readable since the given time.
func (m *Availability) Log(key Key, broker int32, since task.Instant) Blocker {
	if state(m.corruptAt[replica{key, broker}]).heldSince(since) {
		return Blocker{Corruption, Place{Broker: broker}}
	}
	return Blocker{}
}

// Leadership says whether the leader must keep the partition, except to the preferred replica.
func (m *Availability) Leadership(p PartitionState) Blocker {
	return cmp.Or(m.session(p.Leader), m.held(p.Leader), m.Log(p.Key, p.Leader, m.ago(m.RecoveryTime())), m.handover(p)) // rule S11
}

// handover returns a fault that keeps followers from fetching, if the ISR is too small and at least
// two unfenced followers are affected. The leader must then assume that it is unreachable (rule S30).
func (m *Availability) handover(p PartitionState) (blocker Blocker) {
	if len(p.ISR) >= p.MinISR {
		return Blocker{}
	}
	since, silent := m.handoverSince(p), 0
	for _, id := range p.Replicas {
		if slices.Contains(p.ISR, id) || !m.node(id).unfenced.heldSince(since) {
			continue
		}
		if b := m.replicationSince(p, id, since); b.Blocks() {
			blocker, silent = b, silent+1
		}
	}
	if silent < 2 {
		return Blocker{}
	}
	return blocker
}

// handoverSince returns how old a fault of a follower can be, if a handover that the leader has
// requested because of it commits now. The request may have waited for the controller.
func (m *Availability) handoverSince(p PartitionState) task.Instant {
	requestedAt := m.now()
	if s := m.node(p.Leader).withoutController; s.until >= m.ago(decisionTime) {
		requestedAt = max(s.from, m.changedAt(p)) // an older request has a stale partition epoch
	}
	return max(requestedAt, m.ago(controllerRetryTime)).Add(-m.ResumeTime())
}

// controllerRetryTime is how long a broker retries a request to the controller.
const controllerRetryTime = 10*time.Second + heartbeatTimeout

// Membership says whether the controller must keep a replica in the ISR, unless the leader requests
// its removal. No fault of the leader or of another follower changes that.
func (m *Availability) Membership(p PartitionState, id int32) Blocker {
	if id == p.Leader {
		return m.Leadership(p)
	}
	if slices.Contains(p.Unverified, id) { // the next leader may remove it, however old the crash is (rule S10)
		return Blocker{Down, Place{Broker: id}}
	}
	return m.session(id)
}

// Replication says whether a follower must be fetching from its leader, so that the leader has no
// reason to request its removal now.
func (m *Availability) Replication(p PartitionState, id int32) Blocker {
	return m.replicationSince(p, id, m.ago(m.ResumeTime()))
}

func (m *Availability) replicationSince(p PartitionState, id int32, since task.Instant) Blocker {
	const restart = Down | Stopping
	causes := machine&^restart | messages
	if m.Lag-m.FetchWait < 4*MaxJitter { // a lag is measured over two round trips
		causes |= Jitter
	}
	// A follower joins by fetching, so both brokers had recovered from any earlier restart by then.
	restarted := m.faultAt(restart, max(since, m.history(p.Key).joinedAt[id]), id, p.Leader)
	blocker := cmp.Or(restarted, m.faultAt(causes, since, id, p.Leader), m.Membership(p, id))
	// A fetcher whose dial hangs is removed soon after the network partition, or the leader change.
	dialed, isOutside := since.Add(-2*m.Lag), !slices.Contains(p.ISR, id)
	if isOutside || m.changedAt(p) >= dialed || m.faultAt(Partition, dialed, id, p.Leader).Blocks() {
		blocker = cmp.Or(blocker, m.faultAt(HangingDial, since, id, p.Leader))
	}
	if !isOutside && m.history(p.Key).joinedAt[id] > 0 { // both know the leader epoch
		return blocker
	}
	for _, broker := range []int32{id, p.Leader} {
		mayHaveMissedChange := m.changedAt(p) >= min(since, m.node(broker).lostContactAt).Add(-decisionTime)
		if !blocker.Blocks() && (mayHaveMissedChange || isOutside) {
			blocker = m.lostContact(since, broker)
		}
	}
	return blocker
}

// storeRecoveryRetry is how long a recovering leader may back off after a fault of the object store.
const storeRecoveryRetry = 6 * time.Second

// Reads says whether the partition must serve its committed records now.
func (m *Availability) Reads(p PartitionState) Blocker {
	if p.Leader == NoLeader {
		return m.recovery(p)
	}
	now := m.now()
	blocker := cmp.Or(m.faultAt(machine, now, p.Leader), m.staleMetadata(p, p.Leader))
	if p.AwaitsStore {
		blocker = cmp.Or(blocker, m.faultAt(SlowStore|StoreError, m.ago(storeRecoveryRetry), p.Leader))
	}
	if !blocker.Blocks() && m.Log(p.Key, p.Leader, m.ago(decisionTime)).Blocks() { // a repair may need any replica
		return m.faultAt(machine|messagesOrDial, now, p.Replicas...)
	}
	return blocker
}

// Writes says whether the partition must commit records now.
func (m *Availability) Writes(p PartitionState) Blocker {
	if p.Leader == NoLeader || len(p.ISR) < p.MinISR {
		return m.recovery(p)
	}
	now, needed := m.now(), p.ISR
	if len(p.ISR) < len(p.Replicas) && m.Controller(p.Leader, now).Blocks() {
		needed = p.Replicas // any of them may be in the maximal ISR (rule S3)
	}
	blocker := m.Reads(p)
	for _, id := range needed {
		blocker = cmp.Or(blocker, m.faultAt(machine|messagesOrDial, now, id, p.Leader), m.staleMetadata(p, id))
	}
	return blocker
}

// staleMetadata returns the fault that keeps a broker from learning the partition's leader and ISR.
func (m *Availability) staleMetadata(p PartitionState, id int32) Blocker {
	if !slices.Contains(p.Stale, id) {
		return Blocker{}
	}
	return m.lostContact(m.now(), id)
}

// recovery returns what keeps a partition from getting a leader and enough in-sync replicas. Without
// a fault, that is the time to catch up, which the deadlines of the later phases bound.
func (m *Availability) recovery(p PartitionState) Blocker {
	if m.canRecover(p) {
		return Blocker{}
	}
	now := m.now()
	return cmp.Or(m.faultAt(machine|messagesOrDial, now, p.Replicas...), m.lostContact(now, p.Replicas...), Blocker{Cause: Recovery})
}

// canRecover reports whether a partition under min ISR lacks only an ISR expansion that nothing
// blocks. The faults of replicas that it does not need are no excuse then.
func (m *Availability) canRecover(p PartitionState) bool {
	now, ready := m.now(), 0
	if p.Leader == NoLeader || m.Controller(p.Leader, now).Blocks() {
		return false
	}
	for _, id := range p.Replicas {
		fault := cmp.Or(m.faultAt(machine|messagesOrDial, now, id, p.Leader), m.lostContact(now, id))
		isHealthy := !fault.Blocks() && m.node(id).unfenced.holds()
		switch {
		case isHealthy && (id == p.Leader || slices.Contains(p.CaughtUp, id)):
			ready++
		case slices.Contains(p.ISR, id):
			return false
		}
	}
	return ready >= p.MinISR
}
