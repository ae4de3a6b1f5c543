package precondition

import (
	"maps"
	"path"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/faults/budget"
)

// This file checks each step of a replica that has corrupt ranges. The replica reports them and keeps
// its log (rule S11). A range ends only with a repair (rule S12) or an operator's consent (rule S32).

// corruptRange is a first offset and an exclusive end.
type corruptRange = [2]record.Offset

func containsOffset(ranges []corruptRange, offset record.Offset) bool {
	return slices.ContainsFunc(ranges, func(r corruptRange) bool { return r[0] <= offset && offset < r[1] })
}

// corruptLog is what has been observed of a log with corrupt ranges.
type corruptLog struct {
	// Since the log became corrupt:
	foundAt     task.Instant
	steps       int              // with a replica
	damages     []*budget.Damage // those that had been injected before
	leaderStart record.Offset    // the highest log start offset in a leader's response

	// After the last step:
	ranges               []corruptRange
	start, cleanEnd, end record.Offset
	lastEpoch            record.LeaderEpoch
	rewrites             int
	isLeader             bool
}

// beginCorruption tracks a log from its recovery or from the entry of its first corrupt range. The step
// of that entry may already have removed records, which is not durable yet.
func (p *Process) beginCorruption(log *storage.Log) {
	if log == nil || p.corrupt[log] != nil {
		return
	}
	r := p.broker.Replica(view.KeyOfLog(log))
	p.corrupt[log] = &corruptLog{
		foundAt: p.now(), damages: slices.Clone(p.run.env.Obligations.Damages),
		start: log.DurableStart(), isLeader: r != nil && r.IsLeader(),
	}
}

func (p *Process) trackRecoveredCorruption() {
	for _, log := range p.broker.Process.Directory().Logs().All {
		if log.IsCorrupt() {
			p.beginCorruption(log)
		}
	}
}

// trackCorruption checks what the last step has done to the logs that were corrupt before it.
func (p *Process) trackCorruption() {
	if len(p.corrupt) == 0 {
		return
	}
	logs := p.broker.Process.Directory().Logs()
	maps.DeleteFunc(p.corrupt, func(log *storage.Log, _ *corruptLog) bool { return logs.At(log.Number) != log })
	for _, log := range logs.All {
		was := p.corrupt[log]
		if was == nil {
			continue
		}
		r := p.broker.Replica(view.KeyOfLog(log))
		if r != nil && r.Log == log {
			p.checkLogKept(r, was)
			p.checkRepaired(r, was)
			was.steps++
		}
		was.ranges, was.lastEpoch, was.isLeader = log.CorruptRanges(), log.Epochs().At(log.End()-1), r != nil && r.IsLeader()
		was.start, was.cleanEnd, was.end, was.rewrites = log.Start(), log.CleanEnd(), log.End(), log.Rewrites()
		if !log.IsCorrupt() {
			delete(p.corrupt, log)
		}
	}
}

// recordLeaderStarts notes the log start offsets in the responses to corrupt followers.
func (p *Process) recordLeaderStarts(m *protocol.FetchResponse) {
	if len(p.corrupt) == 0 {
		return
	}
	for i := range m.Responses {
		for k := range m.Responses[i].Partitions {
			row := &m.Responses[i].Partitions[k]
			r := p.replicaOf(m.Responses[i].Topic, m.Responses[i].TopicId, row.PartitionIndex)
			if r != nil && p.corrupt[r.Log] != nil {
				was := p.corrupt[r.Log]
				was.leaderStart = max(was.leaderStart, record.Offset(row.LogStartOffset))
			}
		}
	}
}

// anyPeerLog reports whether another broker's log of the replica's partition matches.
func (p *Process) anyPeerLog(r *replica.Partition, matches func(*storage.Log) bool) bool {
	return p.run.env.AnyBroker(func(b *view.Broker) bool {
		log := b.Log(view.KeyOfLog(r.Log))
		return b != p.broker && log != nil && matches(log)
	})
}

// mayBeCompacted reports whether any replica may lack records from the offset on because of compaction.
func (p *Process) mayBeCompacted(r *replica.Partition, was *corruptLog, from record.Offset) bool {
	isCompacted := func(log *storage.Log) bool { return log.CleanEnd() > max(from, log.Start()) }
	return r.Log.Config().Compact || was.cleanEnd > from || p.anyPeerLog(r, isCompacted)
}

// checkLogKept checks that a corrupt follower removes only what its leader has deleted or lacks. A
// tiered log may bootstrap again, and a compacted one may be copied again (rules R7 and S33).
func (p *Process) checkLogKept(r *replica.Partition, was *corruptLog) {
	log := r.Log
	if was.isLeader || r.IsLeader() || p.run.env.HasStore {
		return
	}
	if log.Start() > max(was.start, was.leaderStart) {
		hasDeleted := func(peer *storage.Log) bool { return peer.Start() >= log.Start() }
		if !p.require(unjustifiedReplicaStep, p.anyPeerLog(r, hasDeleted)) {
			p.reportf(unjustifiedReplicaStep, "deletes its corrupt log %s below offset %d, which no leader has done (rule S11)",
				violation.Partition(log.Name), violation.Offset(log.Start()))
		}
	}
	if log.End() >= was.end || p.mayBeCompacted(r, was, was.start) {
		return
	}
	leaderID, epoch := r.Leader()
	leader := p.run.leaderIn(leaderID, view.KeyOfLog(log), epoch)
	if leader == nil || was.end <= leader.Log.Start() {
		return
	}
	hasDiverged := leader.Log.End() < was.end || leader.Log.Epochs().At(was.end-1) != was.lastEpoch
	if !p.require(unjustifiedReplicaStep, hasDiverged) {
		p.reportf(unjustifiedReplicaStep,
			"truncates its corrupt log %s from offset %d to %d, although it matches the leader's (rule S12)",
			violation.Partition(log.Name), was.end, violation.Offset(log.End()))
	}
}

// checkRepaired checks that each offset which is online again has its records on the disk, in the
// log's leader epoch, unless an operator has given it up.
func (p *Process) checkRepaired(r *replica.Partition, was *corruptLog) {
	log, ranges := r.Log, r.Log.CorruptRanges()
	if slices.Equal(ranges, was.ranges) {
		return
	}
	// A later fault may have hit the repaired batches.
	isDamagedAgain := p.run.env.Obligations.HasDamage(func(d *budget.Damage) bool {
		return d.Broker == p.broker && !slices.Contains(was.damages, d)
	})
	if isDamagedAgain || len(p.broker.RemovedFiles) > 0 {
		return
	}
	var online []record.Offset
	accepted := p.run.acceptedLosses[view.KeyOfLog(log)]
	for _, old := range was.ranges {
		for offset := max(old[0], log.LocalStart()); offset < min(old[1], log.End()); offset++ {
			if !containsOffset(ranges, offset) && !containsOffset(accepted, offset) {
				online = append(online, offset)
			}
		}
	}
	if len(online) == 0 || p.mayBeCompacted(r, was, online[0]) {
		return
	}
	online = p.withoutStored(log, online, path.Join(view.DataDir, log.Name), "segment")
	if log.Rewrites() == was.rewrites { // a batch that is readable again may be only in the journal
		online = p.withoutStored(log, online, view.DataDir, "journal")
	}
	if !p.require(unjustifiedReplicaStep, len(online) == 0) {
		p.reportf(unjustifiedReplicaStep,
			"ends the corruption of %s at offset %d, but has no intact copy, and no operator has accepted the loss (rules S12 and S32)",
			violation.Partition(log.Name), violation.Offset(online[0]))
	}
}

// withoutStored removes the offsets that have an intact batch with records in a directory's files of
// one view.KindOfFile.
func (p *Process) withoutStored(log *storage.Log, offsets []record.Offset, dir, kind string) []record.Offset {
	for _, file := range p.broker.Disk.PeekFiles() {
		if len(offsets) == 0 || path.Dir(file) != dir || view.KindOfFile(file) != kind {
			continue
		}
		content, _ := p.broker.Disk.Peek(file, func(size int) []byte { return make([]byte, size) })
		for b := range ledger.IntactBatches(content) {
			base, end := record.Offset(b.Base), record.Offset(b.End)
			from, _ := slices.BinarySearch(offsets, base)
			to, _ := slices.BinarySearch(offsets, end)
			if from < to && b.Size > record.HeaderBytes && b.Epoch == int32(log.Epochs().At(offsets[from])) {
				offsets = slices.Delete(offsets, from, to)
			}
		}
	}
	return offsets
}

// recordAcceptedLosses notes an operator's consent. It holds for all replicas, which copy the gap.
func (p *Process) recordAcceptedLosses(m *protocol.DeleteRecordsRequest) {
	for _, topic := range m.Topics {
		for _, row := range topic.Partitions {
			r := p.replicaOf(topic.Name, protocol.UUID{}, row.PartitionIndex)
			if r == nil || row.Loss == nil || row.Loss.IsDiverged {
				continue
			}
			key, lost := view.KeyOfLog(r.Log), corruptRange{record.Offset(row.Loss.Base), record.Offset(row.Loss.End)}
			p.run.acceptedLosses[key] = append(p.run.acceptedLosses[key], lost)
		}
	}
}

// A replica learns of a corrupt range in a later step than its log, so a heartbeat may omit it that long.
const (
	maxUnreportedSteps = 2
	maxUnreportedTime  = 10 * time.Millisecond
)

// checkCorruptionReported checks that a heartbeat lists each replica with corrupt records.
func (p *Process) checkCorruptionReported(m *protocol.BrokerHeartbeatRequest) {
	if len(p.corrupt) == 0 || p.hasBegunToStop {
		return
	}
	listed := metadata.DecodeCorruptReplicas(m.CorruptReplicas)
	for r := range p.broker.Replicas {
		was, ranges := p.corrupt[r.Log], r.Log.CorruptRanges()
		if was == nil || len(ranges) == 0 || ranges[len(ranges)-1][1] <= r.Log.Start() {
			continue
		}
		isDue := was.steps > maxUnreportedSteps && p.now().Sub(was.foundAt) > maxUnreportedTime
		isThis := func(c metadata.CorruptReplica) bool { return c.TopicID == r.Log.TopicID && c.Partition == r.ID }
		if isDue && !p.require(unjustifiedReplicaStep, slices.ContainsFunc(listed, isThis)) {
			p.reportf(unjustifiedReplicaStep, "sends a heartbeat without %s, which has the corrupt ranges %d (rule S11)",
				violation.Partition(r.Log.Name), ranges)
		}
	}
}
