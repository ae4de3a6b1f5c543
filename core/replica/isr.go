package replica

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A leader watches which followers keep up, and asks the controller to change the in-sync replicas (KIP-497). From the moment in
// which it asks for a replica to be added, it lets nothing be committed without that replica: the controller may have agreed, and may
// elect it, before this leader hears of it. So the high watermark is that of the maximal ISR: the one that is known to be committed,
// and all that were asked for since (rule S3).

// isrState is what a leader knows of the in-sync replicas beyond the committed ones.
type isrState struct {
	partitionEpoch int32
	joining        []int32 // replicas that the controller was asked to add, and may have
	changeQueued   bool    // the partition is among those to ask for
}

// fetchProgress is how a follower keeps up.
type fetchProgress struct {
	brokerEpoch          int64         // of the process that fetched last
	lastCaughtUpTime     task.Instant  // when it last had everything that the leader had then
	lastFetchTime        task.Instant  // when it last fetched
	leaderEndAtLastFetch record.Offset // where the leader's log ended at that time
	session              *Session      // of its fetches; nil: each of them names the partition
}

// recordFetch takes a fetch into account. A follower whose offset is where the log ended at its fetch before had caught up at that time: under
// load it never reaches the end of the moment.
func (w *fetchProgress) recordFetch(now task.Instant, offset, end record.Offset) {
	switch {
	case offset >= end:
		w.lastCaughtUpTime = now
	case offset >= w.leaderEndAtLastFetch:
		w.lastCaughtUpTime = max(w.lastCaughtUpTime, w.lastFetchTime)
	}
	w.lastFetchTime, w.leaderEndAtLastFetch = now, end
}

// CheckFollower says whether a fetch comes from the process that is registered for the broker. What a former process has is not what the
// present one has, and must not count for it (rule S18). A process that this leader has not heard of yet is a newer one.
// Errors: UNKNOWN_TOPIC_OR_PARTITION from who has no replica; NOT_LEADER_OR_FOLLOWER from a former process.
func (p *Partition) CheckFollower(id int32, brokerEpoch int64) error {
	f := p.followers.At(id)
	if f == nil {
		return protocol.ErrUnknownTopicOrPartition
	}
	known := p.manager.options.BrokerEpochOf
	isStale := known != nil && brokerEpoch < max(f.brokerEpoch, known(id))
	if mutant.On(mutant.FormerProcessCounted) {
		isStale = false
	}
	if isStale {
		return protocol.ErrNotLeaderOrFollower
	}
	if brokerEpoch > f.brokerEpoch && !p.isVerifiedInSync(id) {
		f.durableEnd = -1 // the follower has restarted and may have lost records; its end is unknown until a fetch of it is accepted
	}
	f.brokerEpoch = brokerEpoch
	return nil
}

// canJoinISR says whether a follower has all that is committed, and is the process that the controller knows (KIP-903). Before the log's end
// as of the election is reached, this leader does not know what is committed (KAFKA-7128). One that is silent still has what it had, and would be
// taken out again at once.
func (p *Partition) canJoinISR(id int32, f *follower) bool {
	o := &p.manager.options
	if mutant.On(mutant.JoinTogether) && slices.ContainsFunc(p.replicas, func(other int32) bool {
		f := p.followers.At(other)
		return f != nil && p.isLagging(f)
	}) {
		return false
	}
	reachedEpochStart := f.durableEnd >= p.epochStart
	if mutant.On(mutant.JoinsBehindEpochStart) {
		reachedEpochStart = true
	}
	hasCommitted := reachedEpochStart && f.durableEnd >= p.highWatermark && f.durableEnd >= 0
	return hasCommitted && !p.isLagging(f) && o.IsAlive(id) && f.brokerEpoch == o.BrokerEpochOf(id)
}

// isLagging says whether a follower has not caught up for too long.
func (p *Partition) isLagging(f *follower) bool {
	return p.manager.env.Loop.Now().Sub(p.lastCaughtUp(f)) > p.manager.options.LagMax
}

// canStayInISR says whether a leader goes on counting on a replica that is in sync. A broker that came back with everything may be in sync while
// it is fenced: after a power cut it may have what others lack. But somebody leads now, and the controller takes no request that names a
// fenced replica: then no other could leave either.
func (p *Partition) canStayInISR(id int32, f *follower) bool {
	return p.manager.options.IsAlive(id) && !p.isLagging(f) && !p.lacksCommitted(f.durableEnd)
}

// desiredISR returns the in-sync replicas that a leader wants: in the order of the replicas.
func (p *Partition) desiredISR() (isr []int32) {
	for _, id := range p.replicas {
		f := p.followers.At(id)
		if id == p.manager.self || f != nil && (p.isVerifiedInSync(id) && p.canStayInISR(id, f) || !p.isVerifiedInSync(id) && p.canJoinISR(id, f)) {
			isr = append(isr, id)
		}
	}
	return isr
}

// maybeAlterISR has the controller asked if the in-sync replicas should be others.
func (p *Partition) maybeAlterISR() {
	if p.role != roleLeader || p.isrState.changeQueued || p.manager.options.AlterPartition == nil {
		return
	}
	if p.needsISRChange() {
		p.isrState.changeQueued = true
		p.manager.isrChanges.add(p)
	}
}

// needsISRChange says whether the controller has to be asked: the in-sync replicas should be others, or nobody knows whether it has added one
// that was asked for and should not be in sync any more. Until that is known nothing is committed without that replica.
func (p *Partition) needsISRChange() bool {
	wanted := p.desiredISR()
	return len(wanted) != len(p.isr) || !containsAll(p.isr, wanted) || len(p.isrState.joining) > 0 || p.hasUnverifiedISR()
}

func containsAll(all, some []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(all, id) })
}

// isrChanges are partitions whose in-sync replicas should change. A round sends all that are due, in as many
// requests as it takes (rule T7), one request at a time.
type isrChanges struct {
	manager  *Manager
	due      ordered.Map[storage.LogNumber, *Partition]
	round    []*Partition // of the current round
	sent     int          // how many of them are in requests already
	inFlight bool
}

// HasPendingISRChanges says whether the controller was asked to change in-sync replicas that are led here, or is about to be.
func (m *Manager) HasPendingISRChanges() bool {
	return m.isrChanges.inFlight || m.isrChanges.due.Len() > 0
}

// isrRetryBackoff is how long to wait after the controller could not be asked.
const isrRetryBackoff = 200 * time.Millisecond

func (c *isrChanges) add(p *Partition) {
	c.due.Set(p.Log.Number, p)
	if c.due.Len() == 1 && !c.inFlight {
		c.manager.env.Loop.Later(c.startRound)
	}
}

// startRound asks for all that is due.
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
	room := wire.ElementsMax(m.env.Limits, protocol.KeyAlterPartition, m.options.FrameBytesMax)
	for ; c.sent < len(c.round) && !m.stopped; c.sent++ {
		p := c.round[c.sent]
		if p.role != roleLeader || m.byNumber.At(p.Log.Number) != p || !p.needsISRChange() {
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
		row := protocol.AlterPartitionRequestPartitionData{
			PartitionIndex: p.ID, LeaderEpoch: int32(p.epoch), PartitionEpoch: p.isrState.partitionEpoch,
		}
		for _, id := range p.desiredISR() {
			row.NewIsrWithEpochs = append(row.NewIsrWithEpochs, protocol.BrokerState{BrokerId: id, BrokerEpoch: m.options.BrokerEpochOf(id)})
			if !slices.Contains(p.isr, id) && !slices.Contains(p.isrState.joining, id) {
				p.isrState.joining = append(p.isrState.joining, id)
			}
		}
		if mutant.On(mutant.ShrunkEarly) {
			p.isr = p.desiredISR()
			p.advanceHighWatermark()
		}
		if n := len(request.Topics); n == 0 || request.Topics[n-1].TopicId != p.Log.TopicID {
			request.Topics = append(request.Topics, protocol.AlterPartitionRequestTopicData{TopicId: p.Log.TopicID})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, row)
	}
	if len(request.Topics) == 0 {
		return false
	}
	c.inFlight = true
	m.options.AlterPartition(request, func(answer *protocol.AlterPartitionResponse) { c.handleResponse(request, answer) })
	return true
}

// handleResponse takes the controller's answer over. What it agreed to comes with the metadata. A replica that was asked for goes on counting
// until then, but for one answer: INELIGIBLE_REPLICA alone says that the partition is as this leader knows it, and was not changed. Others
// may come because the same was asked before, with success, and the answer got lost.
func (c *isrChanges) handleResponse(request *protocol.AlterPartitionRequest, response *protocol.AlterPartitionResponse) {
	m := c.manager
	if mutant.On(mutant.UnansweredISRIsFinal) && response.ErrorCode == protocol.ErrRequestTimedOut {
		return
	}
	for _, topic := range response.Topics {
		for i := range topic.Partitions {
			row := &topic.Partitions[i]
			p := m.partitions[Key{topic.TopicId, row.PartitionIndex}]
			isRejected := row.ErrorCode == protocol.ErrIneligibleReplica
			if mutant.On(mutant.JoiningForgotten) {
				isRejected = row.ErrorCode != protocol.ErrNone
			}
			if p != nil && isRejected && p.role == roleLeader && isUnchangedSince(request, p) {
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

// isUnchangedSince says whether the partition has not changed since the request.
func isUnchangedSince(request *protocol.AlterPartitionRequest, p *Partition) bool {
	for _, topic := range request.Topics {
		for i := range topic.Partitions {
			if row := &topic.Partitions[i]; topic.TopicId == p.Log.TopicID && row.PartitionIndex == p.ID {
				return row.LeaderEpoch == int32(p.epoch) && row.PartitionEpoch == p.isrState.partitionEpoch
			}
		}
	}
	return false
}

// applyPartitionEpoch takes over a change of the partition. Any change settles what was asked for before: the controller agreed with it, or
// will refuse it as being about an older state.
func (p *Partition) applyPartitionEpoch(partitionEpoch int32) {
	if partitionEpoch != p.isrState.partitionEpoch {
		p.isrState.partitionEpoch, p.isrState.joining = partitionEpoch, nil
	}
}

// maximalISR returns everybody who may be in sync for all that this leader knows.
func (p *Partition) maximalISR() []int32 {
	if len(p.isrState.joining) == 0 {
		return p.isr
	}
	return slices.Concat(p.isr, p.isrState.joining)
}
