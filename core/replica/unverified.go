package replica

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/simhook"
)

// A partition with unverified replicas (rule S10) needs one of two things from its brokers. If it
// has a leader, the leader confirms each of them as in sync, or removes it from the ISR. If it has
// none, every replica reports its log to the controller.

const (
	// summaryEpochs is how many of a log's newest leader epochs a summary lists.
	summaryEpochs = 16
)

// verification is a partition's state for verifying replicas.
type verification struct {
	unverified       []int32 // as in the metadata
	awaitsComparison bool    // as in the metadata
	listed           bool    // in Manager.unverified
	summaryDue       bool    // implies an entry in Manager.summariesDue
}

func (v *verification) isPending() bool { return len(v.unverified) > 0 || v.awaitsComparison }

// applyUnverified takes the unverified replicas from the metadata. Call it before the leader epoch
// is applied.
func (p *Partition) applyUnverified(m *metadata.Partition) {
	v := &p.verification
	wasAwaiting := v.awaitsComparison && p.epoch == record.LeaderEpoch(m.LeaderEpoch)
	v.unverified, v.awaitsComparison = m.Unverified(), m.AwaitsLogComparison()
	p.setSummaryDue(v.awaitsComparison && (v.summaryDue || !wasAwaiting))
	if v.isPending() && !v.listed {
		v.listed = true
		p.manager.unverified = append(p.manager.unverified, p)
	}
}

func (p *Partition) setSummaryDue(isDue bool) {
	if isDue && !p.verification.summaryDue {
		p.manager.summariesDue.Push(p)
	}
	p.verification.summaryDue = isDue
}

// isVerifiedInSync reports whether the broker is in the ISR and known to have every committed
// record.
func (p *Partition) isVerifiedInSync(id int32) bool {
	return slices.Contains(p.isr, id) && !slices.Contains(p.verification.unverified, id)
}

// hasUnverifiedISR reports whether the ISR has a member that the leader has not confirmed.
func (p *Partition) hasUnverifiedISR() bool {
	return slices.ContainsFunc(p.verification.unverified, p.IsInSync)
}

// maybeVerifyISR triggers an ISR change once an unverified member's new process has fetched and is
// unfenced.
func (p *Partition) maybeVerifyISR() {
	if p.role != roleLeader {
		return
	}
	o := &p.manager.options
	for _, id := range p.verification.unverified {
		f := p.followers.At(id)
		if f != nil && f.durableEnd >= 0 && !f.needsEpochStart && p.IsInSync(id) &&
			o.IsAlive(id) && f.brokerEpoch == o.BrokerEpochOf(id) {
			p.maybeAlterISR()
			return
		}
	}
}

// brokerState is the part of a broker's registration that maybeVerifyISR depends on.
type brokerState struct {
	epoch    int64
	isActive bool
}

// maybeVerifyAllISRs is called when the metadata has changed. It visits the partitions only if a
// broker has registered or was unfenced, because a restart changes them in hundreds of batches.
func (m *Manager) maybeVerifyAllISRs(image *metadata.Image) {
	states := make([]brokerState, 0, image.Brokers.Len())
	for _, b := range image.Brokers.All {
		states = append(states, brokerState{b.Epoch, !b.Fenced && !b.Stopping})
	}
	if slices.Equal(states, m.brokerStates) {
		return
	}
	m.brokerStates = states
	m.pruneUnverified()
	for _, p := range m.unverified {
		p.maybeVerifyISR()
	}
}

// pruneUnverified forgets the partitions that were verified or dropped.
func (m *Manager) pruneUnverified() {
	m.unverified = slices.DeleteFunc(m.unverified, func(p *Partition) bool {
		p.verification.listed = p.verification.isPending() && m.byNumber.At(p.Log.Number) == p
		return !p.verification.listed
	})
}

// HasSummariesDue reports whether the next heartbeat should be sent at once. It discards obsolete
// entries at the head of the queue.
func (m *Manager) HasSummariesDue() bool {
	for m.summariesDue.Len() > 0 {
		if p := m.summariesDue.First(); p.verification.summaryDue && m.byNumber.At(p.Log.Number) == p {
			return true
		}
		m.summariesDue.Pop()
	}
	return false
}

// TakeSummaries returns the log summaries for a heartbeat. When all have been sent, the next
// heartbeat begins to repeat them: a heartbeat may be lost, and the controller may change.
func (m *Manager) TakeSummaries() (summaries []metadata.LogSummary) {
	if !m.HasSummariesDue() {
		m.pruneUnverified()
		for _, p := range m.unverified {
			p.setSummaryDue(p.verification.awaitsComparison)
		}
	}
	for len(summaries) < m.env.Knobs.Of(simhook.KnobLogSummaries) && m.HasSummariesDue() {
		p := m.summariesDue.Pop()
		p.verification.summaryDue = false
		hasDurableOffsets := p.Log.DurableStart() == p.Log.Start() && p.Log.DurableEnd() == p.Log.End()
		if hasDurableOffsets && !p.isStoringEpoch() { // only durable state is reported (rule S1)
			summaries = append(summaries, p.summary())
		}
	}
	return summaries
}

func (p *Partition) summary() metadata.LogSummary {
	s := metadata.LogSummary{
		TopicID: p.Log.TopicID, Partition: p.ID, LeaderEpoch: int32(p.epoch),
		Start: p.Log.Start(), End: p.Log.End(), Corrupt: p.corruptEnd() > 0, CorruptEnd: p.corruptEnd(),
		CaughtUpEpoch: p.Log.CaughtUpEpoch(),
		HighWatermark: max(p.highWatermark, p.Log.HighWatermarkFloor()),
	}
	epochs := p.Log.Epochs().All()
	if before := p.Log.Epochs().Before(); before >= 0 && len(epochs) <= summaryEpochs {
		s.Epochs = append(s.Epochs, metadata.EpochStart{Epoch: before, Start: s.Start - 1})
	}
	for _, e := range epochs[max(len(epochs)-summaryEpochs, 0):] {
		s.Epochs = append(s.Epochs, metadata.EpochStart(e))
	}
	return s
}

// ApplyMissedDeletions advances log start offsets as a heartbeat response demands. It ignores an
// obsolete or malformed demand: the controller repeats one that still applies.
func (m *Manager) ApplyMissedDeletions(encoded []byte) {
	required, _ := metadata.DecodeLogSummaries(encoded)
	for _, s := range required {
		p := m.Find(s.TopicID, s.Partition)
		isCurrent := p != nil && p.verification.awaitsComparison && int32(p.epoch) == s.LeaderEpoch
		if !isCurrent || !p.isWritable() || s.Start > p.Log.DurableEnd() {
			continue
		}
		p.setHighWatermark(max(p.highWatermark, s.Start)) // only committed records were deleted
		p.deleteBelow(s.Start)
	}
}
