package replica

import (
	"barnabas/core/internal/txnfence"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/task"
)

// producerFences is a leader's state for rule S35. It has only producers without KIP-890, and only
// while the log has state for them.
type producerFences struct {
	ledSince   task.Instant
	byProducer ordered.Map[int64, *txnfence.Fence]
}

func (f *producerFences) of(producer int64) *txnfence.Fence {
	fence := f.byProducer.At(producer)
	if fence == nil {
		fence = &txnfence.Fence{}
		f.byProducer.Set(producer, fence)
	}
	return fence
}

// AdmitRequest reports whether a producer's batch or offset commit may be appended, or must be retried
// because it may belong to an earlier transaction (rule S35). If it is appended, the caller calls
// AcceptRequest in the same step.
func (p *Partition) AdmitRequest(producer int64, r *txnfence.Request) bool {
	fence := p.fences.byProducer.At(producer)
	if fence == nil || !fence.Covers(r.Epoch) {
		// A transaction leaves a marker in each of its partitions before the next one can begin.
		if !p.mayHaveMarker(producer, r.Epoch) {
			return true
		}
		if mutant.On(mutant.NewLeaderTrustsConnections) {
			return true
		}
		fence = p.fences.of(producer)
		fence.SuspectAll(r.Epoch, p.fences.ledSince)
	}
	return fence.Admit(r, p.manager.env.Loop.Now())
}

// mayHaveMarker reports whether the log may have a marker of the producer in that epoch. It has none
// while it still accepts the epoch before.
func (p *Partition) mayHaveMarker(producer int64, epoch int16) bool {
	return p.Log.CompletedTransactions(producer) > 0 && p.Log.CheckProducerEpoch(producer, epoch-1) != nil
}

// AcceptRequest records that an admitted request has been appended.
func (p *Partition) AcceptRequest(producer int64, r *txnfence.Request) {
	p.fences.of(producer).Accept(r, p.manager.env.Loop.Now())
}

// SuspectConnections records that a transaction has been aborted, possibly with requests in flight.
func (p *Partition) SuspectConnections(producer int64, epoch int16) {
	if mutant.On(mutant.AbortTrustsConnections) {
		return
	}
	p.fences.of(producer).SuspectAll(epoch, p.manager.env.Loop.Now())
}

// pruneFences removes the fences of expired producers, and those of a former leader.
func (p *Partition) pruneFences() {
	fences := &p.fences.byProducer
	if fences.Len() == 0 {
		return
	}
	var kept ordered.Map[int64, *txnfence.Fence]
	for producer, fence := range fences.All {
		if p.IsLeader() && p.Log.HasProducer(producer) {
			kept.Set(producer, fence)
		}
	}
	*fences = kept
}
