package sim

import (
	"fmt"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
)

// logKey identifies a partition by topic ID and index.
type logKey struct {
	topic     [16]byte
	partition int32
}

// commitPoint is the highest offset ever committed in a partition, with the leader epoch of its
// last record.
type commitPoint struct {
	end              record.Offset
	writtenInEpoch   record.LeaderEpoch // -1 if the log no longer had that leader epoch
	committedInEpoch record.LeaderEpoch // may be later than writtenInEpoch; only set in multi-broker runs
}

// commitPointAt returns the commit point at the offset in a leader's log. The records before it may
// already be deleted.
func commitPointAt(log *storage.Log, end record.Offset) commitPoint {
	if log.Start() >= end {
		return commitPoint{end: end, writtenInEpoch: log.Epochs().Before()}
	}
	return commitPoint{end: end, writtenInEpoch: log.Epochs().At(end - 1)}
}

// matches reports whether the log has the committed history. The log must reach c.end. A disk that
// was rolled back may have a tail that has since been truncated elsewhere. Equal epochs at the same
// offset imply equal history before it.
func (c commitPoint) matches(log *storage.Log) bool {
	return c.writtenInEpoch < 0 || log.Start() >= c.end || log.Epochs().At(c.end-1) == c.writtenInEpoch
}

// observedState is what has been observed of a broker, to check that it never regresses.
type observedState struct {
	ledEpochs   map[logKey]ledEpoch      // the latest epoch in which it led each partition
	durableEnds map[logKey]record.Offset // kept across restarts
	// the logs of durableEnds; a partition reassigned away and back has a new log
	logNumbers map[logKey]storage.LogNumber
	replicas   []replicaState // the replicas of the broker's current process

	recoveryChecked      bool          // only used in multi-broker runs
	metadataEnd          record.Offset // last observed end of the metadata log
	hasUncommittedVoters bool          // as of metadataEnd
	controllerEpoch      int32         // the latest epoch in which it led the metadata quorum
	committedAtElection  record.Offset // the metadata log's commit offset at the start of controllerEpoch
	metadataCurrentAt    task.Instant  // when it last had all committed metadata
}

// ledEpoch is a leader epoch and the broker process that led in it.
type ledEpoch struct {
	epoch       record.LeaderEpoch
	incarnation uint64
}

// replicaState is the last observed state of one replica.
type replicaState struct {
	log           *storage.Log
	openedAt      task.Instant // when the current process created or recovered the replica
	epoch         record.LeaderEpoch
	highWatermark record.Offset
	end           record.Offset
	durableEnd    record.Offset
	isr           []int32
	resetPending  bool // the log was reset, and the reset is not durable yet
	// lastStableOffset is the LSO of a leader, or -1.
	lastStableOffset record.Offset
}

func (s *observedState) resetForNewProcess() {
	s.replicas, s.recoveryChecked, s.metadataEnd, s.metadataCurrentAt = s.replicas[:0], false, 0, 0
	s.controllerEpoch = 0
}

// trackLog resets the recorded durable end if the partition now has a different log.
func (s *observedState) trackLog(log *storage.Log) {
	key := logKey{log.TopicID, log.Partition}
	if number, known := s.logNumbers[key]; known && number != log.Number {
		s.durableEnds[key] = 0
	}
	s.logNumbers[key] = log.Number
}

// checkAfterStep checks the broker after each step: offsets and epochs are monotonic, and committed
// data is durable.
func (b *broker) checkAfterStep() {
	if b.process == nil || b.process.Replicas() == nil {
		return
	}
	if b.sim.cluster != nil {
		if !b.observed.recoveryChecked {
			b.observed.recoveryChecked = true
			b.checkRecovery()
		}
		b.checkQuorum()
		b.observeDamage()
	}
	i := 0
	for p := range b.process.Replicas().All {
		for i < len(b.observed.replicas) && b.observed.replicas[i].log != p.Log && b.observed.replicas[i].log.Number < p.Log.Number {
			i++
		}
		if i == len(b.observed.replicas) || b.observed.replicas[i].log != p.Log {
			b.observed.replicas = append(b.observed.replicas, replicaState{})
			copy(b.observed.replicas[i+1:], b.observed.replicas[i:])
			b.observed.replicas[i] = replicaState{log: p.Log, epoch: -1, openedAt: b.sim.kernel.Now()}
			b.observed.trackLog(p.Log)
		}
		b.checkReplica(&b.observed.replicas[i], p)
		if p.Log.IsCorrupt() {
			b.recordCause(excuse.Corruption, b.sim.kernel.Now())
		}
		if b.sim.tiering != nil {
			b.sim.tiering.observeReplica(b, p)
		}
		i++
	}
}

// checkReplica checks one replica. It runs after every step of its broker, so it must be cheap.
func (b *broker) checkReplica(prev *replicaState, p *replica.Partition) {
	log := p.Log
	_, epoch := p.Leader()
	high := p.HighWatermark()
	if prev.highWatermark == high && prev.end == log.End() && prev.durableEnd == log.DurableEnd() && prev.epoch == epoch && isSameSlice(prev.isr, p.ISR()) && prev.resetPending == isResetPending(log) {
		return
	}
	s := b.sim
	if s.replication != nil {
		replicaObserver{b}.Observe(p)
	}
	if epoch != prev.epoch {
		b.auditSchedule.onLeaderChange(s.kernel.Now())
	}
	switch {
	case epoch < prev.epoch:
		s.reportInternalViolation("EpochMonotone", fmt.Sprintf("broker %d: leader epoch %d of %s went back to %d", b.id, prev.epoch, log.Name, epoch))
	case log.Start() > log.DurableEnd() || log.DurableEnd() > log.End():
		s.reportInternalViolation("EndsInOrder", fmt.Sprintf("broker %d, %s: offsets out of order: log start %d, durable end %d, log end %d", b.id, log.Name, log.Start(), log.DurableEnd(), log.End()))
	case high > log.DurableEnd():
		s.reportInternalViolation("HighWatermarkStable", fmt.Sprintf("broker %d considers %s committed through offset %d, but offset %d is not durable on its disk", b.id, log.Name, high-1, log.DurableEnd()))
	// except when a corrupt replica is re-replicated
	case high < prev.highWatermark && epoch == prev.epoch && !(s.cluster != nil && !p.IsLeader() && log.End() == log.Start()):
		s.reportInternalViolation("HighWatermarkMonotone", fmt.Sprintf("broker %d considered %s committed through offset %d, but in the same epoch (%d) no longer considers offset %d committed", b.id, log.Name, prev.highWatermark-1, epoch, high))
	case log.End() < prev.end && p.IsLeader():
		s.reportInternalViolation("LeaderAppendOnly", fmt.Sprintf("broker %d leads %s and had offset %d, but truncated its log at offset %d", b.id, log.Name, prev.end-1, log.End()))
	}
	switch {
	case !p.IsLeader():
	case s.cluster != nil:
		s.cluster.checkLeader(b, p, epoch != prev.epoch)
		// otherwise the ISR may have been different when it advanced
		if high > prev.highWatermark && isSameSlice(prev.isr, p.ISR()) {
			b.checkMinISR(p, high)
		}
	default:
		if at := (logKey{log.TopicID, log.Partition}); high > s.committed[at].end {
			s.committed[at] = commitPointAt(log, high)
			s.copies.onCommit(log, high)
		}
	}
	key := logKey{log.TopicID, log.Partition}
	b.checkOwnInvariantsOfReplica(key)
	if s.commitLatency.last != nil {
		s.recordCommitLatency(key, p, prev)
	}
	if p.IsLeader() {
		// A process leads only in epochs that began after its registration, so never in an epoch in
		// which an earlier process led (rule S6). A disk that lost synced data may have lost the
		// registration.
		isIntact := !b.diskFaults.corrupted && !b.diskFaults.lostSyncedData
		if led, ok := b.observed.ledEpochs[key]; ok && led.incarnation != b.starts && led.epoch >= epoch && isIntact {
			s.reportInternalViolation("LedInOldEpoch", fmt.Sprintf("broker %d leads %s in epoch %d, in which it already led before its restart", b.id, log.Name, epoch))
		}
		b.observed.ledEpochs[key] = ledEpoch{epoch, b.starts}
	}
	if log.End() < prev.end {
		// A follower may truncate uncommitted records, but never committed ones.
		b.observed.durableEnds[key] = min(b.observed.durableEnds[key], log.End())
		if b.isInSync(key) {
			b.observed.durableEnds[key] = max(b.observed.durableEnds[key], s.committed[key].end)
		}
	}
	if !isResetPending(log) {
		b.observed.durableEnds[key] = max(b.observed.durableEnds[key], high, log.DurableEnd())
	}
	*prev = replicaState{log, prev.openedAt, epoch, high, log.End(), log.DurableEnd(), p.ISR(), isResetPending(log), b.checkLastStableOffset(prev, p, epoch)}
}

// isResetPending reports whether the log was reset to its leader's log start and the reset is not
// durable yet. Until it is, the follower does not report the new offset (rule S2), and its next
// process may recover the old log.
func isResetPending(log *storage.Log) bool {
	return log.DurableStart() < log.Start() && log.DurableEnd() == log.Start()
}

// isSameSlice reports whether two ISRs are the same slice, not merely equal.
func isSameSlice(a, b []int32) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// checkMinISR checks that the high watermark does not advance while the ISR is smaller than
// min.insync.replicas. The minimum is capped at the replica count, excluding replicas that a
// reassignment adds (rule S3).
func (b *broker) checkMinISR(p *replica.Partition, high record.Offset) {
	known := b.process.Image().Partition(p.Log.TopicID, p.Log.Partition)
	if known == nil {
		return
	}
	image := b.process.Image()
	configs := b.config.OfTopic(func(name string) (string, bool) {
		if value, ok := image.Setting(p.Topic, name); ok { // internal topics override it
			return value, true
		}
		return image.BrokerSetting("", name) // the dynamic cluster default overrides the static config
	})
	if n, minISR := len(p.ISR()), min(configs.Int("min.insync.replicas"), len(known.Before())); n < minISR {
		b.sim.reportInternalViolation("HighWatermarkBacked", fmt.Sprintf("%s: broker %d advanced the high watermark to %d with %d replicas in sync; the minimum is %d",
			p.Log.Name, b.id, high, n, minISR))
	}
}

// checkLastStableOffset checks that a leader's LSO never decreases within a leader epoch, and
// returns it.
func (b *broker) checkLastStableOffset(prev *replicaState, p *replica.Partition, epoch record.LeaderEpoch) record.Offset {
	if b.sim.transactions == nil || !p.IsLeader() {
		return -1
	}
	stable := p.Log.LastStableOffset(p.HighWatermark())
	if stable < prev.lastStableOffset && epoch == prev.epoch {
		b.sim.reportInternalViolation("StableEndMonotone", fmt.Sprintf("broker %d, %s: last stable offset fell to %d from %d in epoch %d", b.id, p.Log.Name, stable, prev.lastStableOffset, epoch))
	}
	return stable
}
