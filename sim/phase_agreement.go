package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/kernel"
)

// Clients read from leaders, so a follower with other records goes unnoticed until it is elected. A
// cluster run therefore ends by reading every in-sync replica.

// agreementAttempts is how often a partition is read, a second apart. A read fails if retention passes
// it, or if it finds corruption, which the replica then repairs.
const agreementAttempts = 10

// checkAgreement compares the in-sync replicas of all partitions. The check counts as enforced only if
// all of them could be read.
func (s *simulation) checkAgreement() {
	if !s.IsCluster() || s.options.Costs {
		return
	}
	var left []view.LogKey
	for p := range s.Partitions {
		left = append(left, view.KeyOf(p))
	}
	for attempt := 0; attempt < agreementAttempts && len(left) > 0 && !s.shouldStop(); attempt++ {
		if attempt > 0 {
			s.runUntil(s.Now().Add(time.Second))
		}
		left = s.compareReplicas(left)
	}
	s.compareStartOffsets()
	s.causes.Count("ReplicasDisagree", len(left) == 0)
	// Corruption may lack an intact copy, and a protocol variant may commit without a member.
	wasCorrupted := s.AnyBroker((*view.Broker).MayHaveLostBytes)
	if len(left) > 0 && !s.shouldStop() && !wasCorrupted && !s.variant.givesUp("InSyncHasCommitted") {
		s.reportInternalViolation("Liveness", fmt.Sprintf("the in-sync replicas of %d partitions could not be read in %d attempts%s",
			len(left), agreementAttempts, s.DescribeReplicas()))
	}
}

// startOffsetTimeout is how long a follower may take to apply a deletion.
const startOffsetTimeout = 10 * time.Second

// compareStartOffsets waits until the in-sync replicas have reached the log start offsets that their
// leaders have now. An election ends the wait, because the new leader may lack the deletion.
func (s *simulation) compareStartOffsets() {
	timeout := startOffsetTimeout + s.requestAllowance()
	for _, p := range slices.Collect(s.Partitions) {
		key, deadline := view.KeyOf(p), s.Now().Add(timeout)
		var leaderStart record.Offset
		if leader := s.Broker(p.Leader); leader != nil && leader.Log(key) != nil {
			leaderStart = leader.Log(key).Start()
		}
		for now := s.Partition(key); now != nil && now.LeaderEpoch == p.LeaderEpoch && !s.shouldStop(); now = s.Partition(key) {
			isUnderWay := s.checks.CheckStartOffsets(now, leaderStart, s.Now() >= deadline)
			if !isUnderWay {
				break
			}
			s.runUntil(s.Now().Add(10 * time.Millisecond))
		}
	}
}

// compareReplicas returns the partitions that it could not compare.
func (s *simulation) compareReplicas(partitions []view.LogKey) (left []view.LogKey) {
	var reads []*replicaReads
	for _, key := range partitions {
		if p := s.Partition(key); p != nil && len(p.ISR) > 1 {
			reads = append(reads, s.readInSyncReplicas(p))
		}
	}
	deadline := s.Now().Add(finalReadTimeout)
	for _, r := range reads {
		for r.pending > 0 && s.Now() < deadline && !s.shouldStop() {
			s.runUntil(s.Now().Add(10 * time.Millisecond))
		}
		if p := r.partition; len(r.logs) == len(p.ISR) {
			s.checks.CheckAgreement(fmt.Sprintf("%s-%d", p.Topic, p.ID), int64(r.start), int64(r.end), r.logs)
		} else {
			left = append(left, view.KeyOf(p))
		}
	}
	return left
}

// replicaReads are the reads of one partition's in-sync replicas.
type replicaReads struct {
	partition  *metadata.Partition
	start, end record.Offset // the committed offsets that all of them have locally
	pending    int
	logs       []*check.ServedLog // of the reads that have succeeded
}

func (s *simulation) readInSyncReplicas(p *metadata.Partition) *replicaReads {
	r, key := &replicaReads{partition: p}, view.KeyOf(p)
	for _, id := range p.ISR {
		replica := s.Broker(id).Replica(key)
		if replica == nil || slices.Contains(p.Unverified(), id) {
			return r
		}
		r.start, r.end = max(r.start, replica.Log.LocalStart()), max(r.end, replica.Log.KnownHighWatermark())
	}
	// A protocol variant may commit without a member. Otherwise InSyncHasCommitted reports this.
	if slices.ContainsFunc(p.ISR, func(id int32) bool { return s.Broker(id).Log(key).End() < r.end }) {
		return r
	}
	for _, id := range p.ISR {
		node, log := s.machines.Broker(id).Node, s.Broker(id).Log(key)
		// Compaction must not act on records beyond the end while the replicas are read.
		resume := log.PauseCompaction()
		served := check.NewServedLog(id, log, r.start, r.end)
		read := func(t *task.Task) {
			var err error
			if served.Batches, err = machine.ReadBatches(t, log, r.start, r.end); err == nil {
				r.logs = append(r.logs, served)
			}
			resume()
			r.pending--
		}
		r.pending++
		node.Deliver(s.Now(), kernel.KindControl, false, 0, kernel.Call(func() { node.Loop().Go("read a replica", read) }))
	}
	return r
}
