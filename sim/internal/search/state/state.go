// Package state reduces a run to the set of abstract states that it visits. It only reads the
// cluster, so it leaves the run's digest unchanged.
package state

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/internal/view"
)

// pairWindow is the longest time between two probes of one broker that form a state.
const pairWindow = 100 * time.Millisecond

// Visit is the first occurrence of an abstract state in a run.
type Visit struct {
	Hash   uint64
	At     time.Duration
	Broker int32
}

// Recorder collects the visits of one run until its faults end. A nil Recorder collects nothing.
type Recorder struct {
	Visits []Visit

	seen      map[uint64]bool
	seenPairs [env.NumCoverageProbes][env.NumCoverageProbes]bool
	lastHits  map[int32]*[env.NumCoverageProbes]task.Instant
}

// NewRecorder returns an empty Recorder.
func NewRecorder() *Recorder {
	return &Recorder{seen: make(map[uint64]bool), lastHits: make(map[int32]*[env.NumCoverageProbes]task.Instant)}
}

// OnProbe records the pairs that the probe forms with the broker's recent probes.
func (r *Recorder) OnProbe(s *view.State, broker int32, probe env.CoverageProbe) {
	if r == nil || s.Healed {
		return
	}
	if r.lastHits[broker] == nil {
		r.lastHits[broker] = new([env.NumCoverageProbes]task.Instant)
	}
	hits, now := r.lastHits[broker], s.Now()
	for earlier, at := range hits {
		if at > 0 && now.Sub(at) <= pairWindow && !r.seenPairs[probe][earlier] {
			r.seenPairs[probe][earlier] = true
			r.add(s, broker, hash(min(earlier, int(probe)), max(earlier, int(probe))))
		}
	}
	hits[probe] = now
}

// OnReplica records the state of a partition whose replica has changed. faultEnds has the time at
// which each class of fault ends on the replica's broker.
func (r *Recorder) OnReplica(s *view.State, b *view.Broker, p *replica.Partition, faultEnds []task.Instant) {
	if r == nil || s.Healed {
		return
	}
	faults := 0
	for class, end := range faultEnds {
		faults |= bits(end > s.Now()) << class
	}
	log := p.Log
	own := bits(p.IsLeader(), p.HighWatermark() < log.DurableEnd(), log.DurableEnd() < log.End(),
		len(log.CorruptRanges()) > 0, p.IsLeader() && len(p.PendingISR()) > 0)
	r.add(s, b.ID, hash(faults, own, partitionState(s, b, p)))
}

// partitionState returns flags for the committed metadata and the other replicas. It omits broker
// IDs and counts, so that symmetric states are equal.
func partitionState(s *view.State, b *view.Broker, p *replica.Partition) int {
	if !s.IsCluster() {
		return -1
	}
	key := view.KeyOfLog(p.Log)
	m := s.Image.Partition(key.Topic, key.Partition)
	if m == nil {
		return -2
	}
	others := 0
	for _, id := range m.Replicas {
		if id == b.ID || s.Broker(id) == nil {
			continue
		}
		if other := s.Broker(id).Replica(key); other != nil {
			order := cmp.Compare(other.Log.End(), p.Log.End())
			others |= bits(order < 0, order > 0, other.IsLeader(), len(other.Log.CorruptRanges()) > 0)
		}
	}
	return others<<8 | bits(m.Leader < 0, m.Leader == b.ID, slices.Contains(m.ISR, b.ID), len(m.ISR) <= 1,
		len(m.ISR) == len(m.Replicas), len(m.ELR) > 0, len(m.Unverified()) > 0, m.IsMoving())
}

func (r *Recorder) add(s *view.State, broker int32, state uint64) {
	if !r.seen[state] {
		r.seen[state] = true
		r.Visits = append(r.Visits, Visit{state, time.Duration(s.Now()), broker})
	}
}

func bits(flags ...bool) (set int) {
	for i, flag := range flags {
		if flag {
			set |= 1 << i
		}
	}
	return set
}

// hash packs up to three 16-bit values and their count.
func hash(values ...int) uint64 {
	h := uint64(1)
	for _, v := range values {
		h = h<<16 | uint64(uint16(v))
	}
	return h
}
