package replica

import (
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A leader tracks its followers' progress and asks the controller to change the ISR (KIP-497). Once
// it has asked to add a replica, it commits nothing without that replica: the controller may accept
// the change and elect the replica before the leader learns of it. The high watermark is therefore
// computed over the maximal ISR, which is the committed ISR plus all pending additions (rule S3).

// isrState is a leader's state for pending ISR changes.
type isrState struct {
	partitionEpoch int32
	joining        []int32 // requested additions that the controller may have accepted
	changeQueued   bool    // the partition is in isrChanges.due
}

// fetchProgress is the leader's record of a follower's fetches.
type fetchProgress struct {
	brokerEpoch          int64        // the follower's broker epoch in its last fetch
	lastCaughtUpTime     task.Instant // when it last had the leader's whole log
	lastFetchTime        task.Instant
	leaderEndAtLastFetch record.Offset
	session              *Session // nil if every fetch lists the partition
}

// recordFetch records a fetch. A follower that has reached the leader's end offset as of its
// previous fetch was caught up at that time. Under load it never reaches the current end.
func (w *fetchProgress) recordFetch(now task.Instant, offset, end record.Offset) {
	switch {
	case offset >= end:
		w.lastCaughtUpTime = now
	case offset >= w.leaderEndAtLastFetch:
		w.lastCaughtUpTime = max(w.lastCaughtUpTime, w.lastFetchTime)
	}
	w.lastFetchTime, w.leaderEndAtLastFetch = now, end
}

// CheckFollower checks that a fetch comes from the broker's registered incarnation. The log of a
// previous incarnation must not be credited to the current one (rule S18). A broker epoch that the
// metadata does not confirm yet is rejected too, because it may be from a copy of the cluster (rule
// S52). Errors: UNKNOWN_TOPIC_OR_PARTITION if the broker is not a replica; NOT_LEADER_OR_FOLLOWER
// for another broker epoch.
func (p *Partition) CheckFollower(id int32, brokerEpoch int64) error {
	f := p.followers.At(id)
	if f == nil {
		return protocol.ErrUnknownTopicOrPartition
	}
	known := p.manager.options.BrokerEpochOf
	isStale := known != nil && brokerEpoch != max(f.brokerEpoch, known(id))
	if mutant.On(mutant.FormerProcessCounted) {
		isStale = false
	}
	if isStale {
		return protocol.ErrNotLeaderOrFollower
	}
	if brokerEpoch > f.brokerEpoch && !p.isVerifiedInSync(id) {
		// the follower has restarted and may have lost records; its end is unknown until a fetch of
		// it is accepted
		f.durableEnd = -1
	}
	if known != nil {
		assert.AtLeast(brokerEpoch, f.brokerEpoch, p.Log.Name, "a follower's broker epoch must not decrease")
	}
	f.brokerEpoch = brokerEpoch
	p.manager.recordContact(id)
	return nil
}

// canJoinISR reports whether a follower has all committed records and is the incarnation that the
// controller knows (KIP-903). It must also have reached the start of the leader's epoch, because
// below that the leader does not know the true high watermark (KAFKA-7128). A follower that has
// stopped fetching is excluded even if it is caught up, since it would be removed again
// immediately. Rule S37 lists all conditions.
func (p *Partition) canJoinISR(id int32, f *follower) bool {
	o := &p.manager.options
	if mutant.On(mutant.JoinTogether) && p.hasLaggingFollower() {
		return false
	}
	reachedEpochStart := f.durableEnd >= p.epochStart && !f.needsEpochStart
	if mutant.On(mutant.JoinsBehindEpochStart) {
		reachedEpochStart = true
	}
	hasCommitted := reachedEpochStart && f.durableEnd >= p.highWatermark && f.durableEnd >= 0
	// As a leader, a follower that missed a deletion would serve the deleted records again.
	missedDeletion := max(f.durableStart, 0) < p.deletedBelow && !slices.Contains(p.isr, id)
	return hasCommitted && !missedDeletion && !p.isLagging(f) && o.IsAlive(id) && f.brokerEpoch == o.BrokerEpochOf(id) &&
		p.applyInSyncVariant(id, true)
}

// isLagging reports whether a follower has not caught up within replica.lag.time.max.ms.
func (p *Partition) isLagging(f *follower) bool {
	return p.manager.env.Loop.Now().Sub(p.lastCaughtUp(f)) > p.manager.options.LagMax
}

// canStayInISR reports whether an ISR member may remain. A restarted broker can be in the ISR while
// fenced, because after a power loss it may hold records that the others lack. Once there is a
// leader it must be removed: the controller rejects any ISR that includes a fenced replica, which
// would block all other removals.
func (p *Partition) canStayInISR(id int32, f *follower) bool {
	return p.manager.options.IsAlive(id) && p.applyInSyncVariant(id, !p.isLagging(f) && !p.lacksCommitted(f.durableEnd))
}

// desiredISR returns the ISR that the leader wants, in replica order.
func (p *Partition) desiredISR() (isr []int32) {
	for _, id := range p.replicas {
		f := p.followers.At(id)
		if id == p.manager.self || f != nil && (p.isVerifiedInSync(id) && p.canStayInISR(id, f) || !p.isVerifiedInSync(id) && p.canJoinISR(id, f)) {
			isr = append(isr, id)
		}
	}
	return p.withoutSlow(p.withoutImpaired(isr))
}

// maybeAlterISR queues an AlterPartition request if the ISR should change.
func (p *Partition) maybeAlterISR() {
	if p.role != roleLeader || p.isrState.changeQueued || p.manager.options.AlterPartition == nil {
		return
	}
	if p.needsISRChange() || p.wantsHandover() {
		p.isrState.changeQueued = true
		p.manager.isrChanges.add(p)
	}
}

// needsISRChange reports whether an AlterPartition request is needed: the ISR should change, has
// unverified members, or has a pending addition with an unknown outcome. Until that outcome is
// known, nothing is committed without the replica. A request also ends a leader's recovery.
func (p *Partition) needsISRChange() bool {
	wanted := p.desiredISR()
	differs := len(wanted) != len(p.isr) || !containsAll(p.isr, wanted)
	return differs || len(p.isrState.joining) > 0 || p.hasUnverifiedISR() || p.canClearRecoveryMark()
}

func containsAll(all, some []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(all, id) })
}

// isrChanges batches AlterPartition requests. A round covers all due partitions in as many requests
// as needed (rule T7), with one in flight at a time.
type isrChanges struct {
	manager  *Manager
	due      ordered.Map[storage.LogNumber, *Partition]
	round    []*Partition // partitions of the current round
	sent     int          // index of the first partition in round that has not been sent
	inFlight bool
}

// HasPendingISRChanges reports whether an AlterPartition request is queued or in flight.
func (m *Manager) HasPendingISRChanges() bool {
	return m.isrChanges.inFlight || m.isrChanges.due.Len() > 0
}

// isrRetryBackoff is the pause after each round of AlterPartition requests.
const isrRetryBackoff = 200 * time.Millisecond

func (c *isrChanges) add(p *Partition) {
	c.due.Set(p.Log.Number, p)
	if c.due.Len() == 1 && !c.inFlight {
		c.manager.env.Loop.Later(c.startRound)
	}
}

// startRound starts a round with all due partitions.
func (c *isrChanges) startRound() {
	m := c.manager
	if c.inFlight || c.due.Len() == 0 || m.stopped {
		return
	}
	c.round, c.sent = nil, 0
	for _, p := range c.due.All {
		p.isrState.changeQueued = false
		c.round = append(c.round, p)
	}
	c.due = ordered.Map[storage.LogNumber, *Partition]{}
	c.sendNext()
}

// sendNext sends the next request of the round, and reports whether there was one.
func (c *isrChanges) sendNext() bool {
	m := c.manager
	request := protocol.NewAlterPartitionRequest()
	request.BrokerId, request.BrokerEpoch = m.self, m.options.BrokerEpochOf(m.self)
	room := wire.ElementsMax(m.env.Knobs, protocol.KeyAlterPartition, m.options.FrameBytesMax)
	for ; c.sent < len(c.round) && !m.stopped; c.sent++ {
		p := c.round[c.sent]
		if p.role != roleLeader || m.byNumber.At(p.Log.Number) != p || !p.needsISRChange() && !p.wantsHandover() {
			continue
		}
		room -= 2 + len(p.replicas) // at most a topic, the partition and its ISR
		isFull := room < 0 && len(request.Topics) > 0
		if mutant.On(mutant.AlterPartitionUnsplit) {
			isFull = false
		}
		if isFull {
			break
		}
		if n := len(request.Topics); n == 0 || request.Topics[n-1].TopicId != p.Log.TopicID {
			request.Topics = append(request.Topics, protocol.AlterPartitionRequestTopicData{TopicId: p.Log.TopicID})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, p.buildISRChange())
	}
	if len(request.Topics) == 0 {
		return false
	}
	c.inFlight = true
	m.options.AlterPartition(request, c.handleResponse)
	return true
}

// buildISRChange returns the partition's row of an AlterPartition request, which proposes an ISR or
// else asks for a handover.
func (p *Partition) buildISRChange() protocol.AlterPartitionRequestPartitionData {
	m := p.manager
	row := protocol.AlterPartitionRequestPartitionData{
		PartitionIndex: p.ID, LeaderEpoch: int32(p.epoch), PartitionEpoch: p.isrState.partitionEpoch,
	}
	if p.handover.isSent = !p.needsISRChange(); p.handover.isSent {
		row.LeaderRecoveryState, p.handover.isDue = metadata.HandoverRequested, false
		return row
	}
	for _, id := range p.desiredISR() {
		if id != m.self && !p.isVerifiedInSync(id) {
			p.assertComplete(p.followers.At(id))
		}
		row.NewIsrWithEpochs = append(row.NewIsrWithEpochs, protocol.BrokerState{BrokerId: id, BrokerEpoch: m.options.BrokerEpochOf(id)})
		if !slices.Contains(p.isr, id) && !slices.Contains(p.isrState.joining, id) {
			p.isrState.joining = append(p.isrState.joining, id)
		}
	}
	if o := m.options.Observer; o != nil {
		o.Requested(p, &row)
	}
	if mutant.On(mutant.ShrunkEarly) {
		p.isr = p.desiredISR()
		p.advanceHighWatermark()
	}
	return row
}

// handleResponse processes an AlterPartition response. Accepted changes arrive through the
// metadata, and pending additions stay in the maximal ISR until then. No error clears them: the
// request may be a retry, and the first attempt may have succeeded or may still arrive. The leader
// instead repeats its request, if need be with an unchanged ISR, until the partition epoch changes.
func (c *isrChanges) handleResponse(response *protocol.AlterPartitionResponse) {
	m := c.manager
	if mutant.On(mutant.UnansweredISRIsFinal) && response.ErrorCode == protocol.ErrRequestTimedOut {
		return
	}
	for _, topic := range response.Topics {
		for i := range topic.Partitions {
			row := &topic.Partitions[i]
			p := m.partitions[Key{topic.TopicId, row.PartitionIndex}]
			if o := m.options.Observer; o != nil && p != nil && !p.handover.isSent {
				o.Responded(p, row.ErrorCode)
			}
			if mutant.On(mutant.JoiningForgotten) && p != nil && row.ErrorCode != protocol.ErrNone {
				p.isrState.joining = nil
				p.advanceHighWatermark()
			}
		}
	}
	if c.sendNext() {
		return
	}
	m.env.Loop.At(m.after(isrRetryBackoff), func() {
		c.inFlight = false
		for _, p := range c.round {
			p.maybeAlterISR()
		}
		c.startRound()
	})
}

// applyPartitionEpoch records a new partition epoch. That resolves all pending additions: the
// controller has either accepted them or will reject them as stale.
func (p *Partition) applyPartitionEpoch(partitionEpoch int32) {
	if partitionEpoch != p.isrState.partitionEpoch {
		p.isrState.partitionEpoch, p.isrState.joining = partitionEpoch, nil
	}
}

// maximalISR returns the committed ISR plus the pending additions.
func (p *Partition) maximalISR() []int32 {
	if len(p.isrState.joining) == 0 {
		return p.isr
	}
	return slices.Concat(p.isr, p.isrState.joining)
}
