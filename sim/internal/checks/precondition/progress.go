package precondition

import (
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file compares the floor and the caught-up epoch in the journal with their replica (rule J21).

// storedProgress has the highest values so far, because a truncation may precede an entry's commit.
type storedProgress struct {
	highWatermark  record.Offset      // of the replica, or the floor that it began with
	journaledEpoch record.LeaderEpoch // in a submitted commit, or the caught-up epoch that it began with
}

func progressOf(log *storage.Log) storedProgress {
	return storedProgress{log.HighWatermarkFloor(), log.CaughtUpEpoch()}
}

// checkStoredEpoch checks that the journal or a record has the caught-up epoch that a log calls durable.
func (p *Process) checkStoredEpoch(r *replica.Partition) {
	s, log := &p.stateOf(r).progress, r.Log
	s.highWatermark = max(s.highWatermark, r.HighWatermark())
	if !p.isOpen { // the commits are not read yet
		s.journaledEpoch = log.CaughtUpEpoch()
	}
	epoch := log.DurableCaughtUpEpoch()
	if epoch <= s.journaledEpoch {
		return
	}
	if !p.require(unjustifiedReplicaStep, epoch <= max(log.Epochs().At(log.DurableEnd()-1), log.Epochs().Before())) {
		p.reportf(unjustifiedReplicaStep, "considers caught-up epoch %d of %s durable, but has journaled only %d (rule J21)",
			epoch, violation.Partition(log.Name), s.journaledEpoch)
	}
}

// checkProgressEntry checks that a journaled floor covers only committed records.
func (p *Process) checkProgressEntry(number storage.LogNumber, floor record.Offset, epoch record.LeaderEpoch) {
	log := p.broker.Process.Directory().Logs().At(number)
	if log == nil || !p.run.env.IsCluster() {
		return
	}
	r := p.broker.Replica(view.KeyOfLog(log))
	if p.replicas[r] == nil || r.Log != log {
		return
	}
	s := &p.replicas[r].progress
	s.journaledEpoch = max(s.journaledEpoch, epoch)
	committed := max(s.highWatermark, r.HighWatermark(), log.LocalStart())
	if !p.require(unjustifiedReplicaStep, floor <= committed) {
		p.reportf(unjustifiedReplicaStep, "journals floor %d of %s, but its high watermark has reached only %d (rule J21)",
			floor, violation.Partition(log.Name), violation.Offset(committed))
	}
}
