package sim

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
)

// Invariant is a safety property of a program's own. An error from one of its functions is a
// violation with the invariant's name. Either function may be nil.
type Invariant struct {
	Name string
	Doc  string // the guarantee, in one sentence

	// Step is called after each change of a partition's replicas or committed metadata. In the
	// first call for a partition, before equals after. It must not modify their slices.
	// Options.BlackBox disables it.
	Step func(before, after PartitionState) error
	// History is called at the end of a run, with what the built-in clients observed. Of a load,
	// as in "compare", it gets only the sends.
	History func(*linearizability.History) error
}

// PartitionState is a partition's committed metadata, and the state of its replicas.
type PartitionState struct {
	Time        time.Duration // virtual
	Topic       string
	Partition   int32
	Leader      int32 // or NoLeader
	LeaderEpoch int32
	ISR, ELR    []int32
	Replicas    []ReplicaState // the preferred first
	Committed   int64          // the highest high watermark that any leader has had
}

// ReplicaState is the state of a partition on one broker, which may have stale metadata.
type ReplicaState struct {
	Broker int32
	// Open means that a process of the broker has opened the replica. Otherwise all epochs and
	// offsets are -1.
	Open        bool
	IsLeader    bool
	LeaderEpoch int32 // the latest that the broker knows
	LastEpoch   int32 // the leader epoch of its last record, or -1
	// CaughtUpEpoch is the newest leader epoch whose start offset its log has reached, or -1. Log
	// comparisons rank logs by it, and then by LogEnd.
	CaughtUpEpoch int32
	LogStart      int64
	LogEnd        int64
	DurableEnd    int64
	HighWatermark int64
}

func (s *simulation) replicaStateOf(id int32, key view.LogKey) ReplicaState {
	state := ReplicaState{Broker: id, LeaderEpoch: -1, LastEpoch: -1, CaughtUpEpoch: -1, LogStart: -1, LogEnd: -1, DurableEnd: -1, HighWatermark: -1}
	b := s.machines.Broker(id)
	if b == nil || b.Replica(key) == nil {
		return state
	}
	p := b.Replica(key)
	_, epoch := p.Leader()
	state.Open, state.IsLeader, state.LeaderEpoch, state.HighWatermark = true, p.IsLeader(), int32(epoch), int64(p.HighWatermark())
	state.LogStart, state.LogEnd, state.DurableEnd = int64(p.Log.Start()), int64(p.Log.End()), int64(p.Log.DurableEnd())
	state.CaughtUpEpoch = int32(p.Log.CaughtUpEpoch())
	if p.Log.Start() < p.Log.End() {
		state.LastEpoch = int32(p.Log.Epochs().At(p.Log.End() - 1))
	}
	return state
}

// hasStepInvariants reports whether the run calls any Invariant.Step.
func (o *Options) hasStepInvariants() bool {
	return !o.BlackBox && slices.ContainsFunc(o.Extensions.Invariants, func(v Invariant) bool { return v.Step != nil })
}

// checkOwnInvariantsOfReplica calls the Step functions after a replica on the broker has changed.
func (s *simulation) checkOwnInvariantsOfReplica(b *view.Broker, key view.LogKey) {
	if s.partitionStates == nil {
		return
	}
	if p := cmp.Or(s.Image, b.Process.Image()).Partition(key.Topic, key.Partition); p != nil {
		s.checkOwnInvariants(p)
	}
}

// checkOwnInvariants calls the Step functions, if there are any, after the partition has changed.
func (s *simulation) checkOwnInvariants(p *metadata.Partition) {
	if s.partitionStates == nil {
		return
	}
	key := view.KeyOf(p)
	after := PartitionState{
		Time: s.elapsed(), Topic: p.Topic, Partition: p.ID, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch,
		ISR: slices.Clone(p.ISR), ELR: slices.Clone(p.ELR), Committed: int64(s.checks.Obligations.Committed(key)),
	}
	for _, id := range p.Replicas {
		after.Replicas = append(after.Replicas, s.replicaStateOf(id, key))
	}
	before, known := s.partitionStates[key]
	if s.Plan.Load != nil { // no checker records its commits
		after.Committed = before.Committed
		for _, r := range after.Replicas {
			after.Committed = max(after.Committed, r.HighWatermark)
		}
	}
	if !known {
		before = after
	}
	s.partitionStates[key] = after
	for _, v := range s.options.Extensions.Invariants {
		if v.Step != nil {
			var err error
			s.guardExtension(extensionFunc{"invariant", v.Name, "Step"}, v.Step, func() { err = v.Step(before, after) })
			if err != nil {
				s.subjects.About(ledger.Partition{Topic: p.Topic, Index: p.ID}.Subject(), err.Error())
				s.reportOwnViolation(v.Name, err)
			}
		}
	}
}

// checkOwnHistoryInvariants calls the History functions, unless the run was cut short.
func (s *simulation) checkOwnHistoryInvariants(history func() *linearizability.History) {
	isCutShort := s.aborted || s.Plan.Load == nil && s.shouldStop()
	for _, v := range s.options.Extensions.Invariants {
		if v.History != nil && !isCutShort {
			s.reportOwnViolation(v.Name, callExtension(s, extensionFunc{"invariant", v.Name, "History"}, v.History, history(), nil))
		}
	}
}

// reportOwnViolation reports the error of an invariant or workload, if there is one.
func (s *simulation) reportOwnViolation(name string, err error) {
	if err == nil {
		return
	}
	s.addViolation(name, err.Error(), func() Violation {
		v := newViolation(name, err.Error(), s.kernel.Now(), s.planNames())
		v.Check = name
		return v
	})
}
