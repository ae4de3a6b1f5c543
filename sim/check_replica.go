package sim

import (
	"fmt"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// logKey names a partition by the topic's id.
type logKey struct {
	topic     [16]byte
	partition int32
}

// commitPoint is how far a partition was ever committed, and the epoch that wrote the last offset of that.
type commitPoint struct {
	end              record.Offset
	writtenInEpoch   record.LeaderEpoch // or −1, where a log did not know it any more
	committedInEpoch record.LeaderEpoch // of the leader who committed it, which may be a later one; only with several brokers
}

// commitPointAt returns what a leader's log says of what is committed up to the end. All of that may be deleted already.
func commitPointAt(log *storage.Log, end record.Offset) commitPoint {
	if log.Start() >= end {
		return commitPoint{end: end, writtenInEpoch: log.Epochs().Before()}
	}
	return commitPoint{end: end, writtenInEpoch: log.Epochs().At(end - 1)}
}

// matches says whether the log, which is long enough, has that history and not another one: a disk that was set back may have a
// tail that was cut since. The same epoch at the same offset is the same history before it.
func (c commitPoint) matches(log *storage.Log) bool {
	return c.writtenInEpoch < 0 || log.Start() >= c.end || log.Epochs().At(c.end-1) == c.writtenInEpoch
}

// observedState remembers what a broker has shown, to see that it never takes it back.
type observedState struct {
	ledEpochs   map[logKey]ledEpoch          // the newest epoch each partition was led in, and by which process
	durableEnds map[logKey]record.Offset     // outlives processes
	logNumbers  map[logKey]storage.LogNumber // that promised it: a partition that was moved away and back has another one
	replicas    []replicaState               // of the present process

	recoveryChecked     bool          // its recovery was judged; only with several brokers
	metadataEnd         record.Offset // of the metadata log, as it was last seen
	controllerEpoch     int32         // the epoch of the metadata in which it led last
	committedAtElection record.Offset // what it took for committed when that began
	metadataCurrentAt   task.Instant  // when it last knew all metadata that were committed
}

// ledEpoch is an epoch in which a process led.
type ledEpoch struct {
	epoch       record.LeaderEpoch
	incarnation uint64
}

// replicaState is what was last seen of one replica.
type replicaState struct {
	log           *storage.Log
	epoch         record.LeaderEpoch
	highWatermark record.Offset
	end           record.Offset
	durableEnd    record.Offset
	isr           []int32
	resetPending  bool // the log was emptied, and that was not stable
	// lastStableOffset is the last stable offset that a leader told of, or -1.
	lastStableOffset record.Offset
}

func (s *observedState) resetForNewProcess() {
	s.replicas, s.recoveryChecked, s.metadataEnd, s.metadataCurrentAt = s.replicas[:0], false, 0, 0
	s.controllerEpoch = 0
}

// trackLog notes whose promises count.
func (s *observedState) trackLog(log *storage.Log) {
	key := logKey{log.TopicID, log.Partition}
	if number, known := s.logNumbers[key]; known && number != log.Number {
		s.durableEnds[key] = 0
	}
	s.logNumbers[key] = log.Number
}

// checkAfterStep judges the broker after a step: what may only grow has grown, and what is promised is backed.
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
	}
	i := 0
	for p := range b.process.Replicas().All {
		for i < len(b.observed.replicas) && b.observed.replicas[i].log != p.Log && b.observed.replicas[i].log.Number < p.Log.Number {
			i++
		}
		if i == len(b.observed.replicas) || b.observed.replicas[i].log != p.Log {
			b.observed.replicas = append(b.observed.replicas, replicaState{})
			copy(b.observed.replicas[i+1:], b.observed.replicas[i:])
			b.observed.replicas[i] = replicaState{log: p.Log, epoch: -1}
			b.observed.trackLog(p.Log)
		}
		b.checkReplica(&b.observed.replicas[i], p)
		i++
	}
}

// checkReplica judges one replica after a step of its broker. These checks run after every step, so they are cheap.
func (b *broker) checkReplica(prev *replicaState, p *replica.Partition) {
	log := p.Log
	_, epoch := p.Leader()
	high := p.HighWatermark()
	if prev.highWatermark == high && prev.end == log.End() && prev.durableEnd == log.DurableEnd() && prev.epoch == epoch && isSameSlice(prev.isr, p.ISR()) && prev.resetPending == isResetPending(log) {
		return
	}
	s := b.sim
	if epoch != prev.epoch {
		b.auditSchedule.onLeaderChange(s.kernel.Now())
	}
	switch {
	case epoch < prev.epoch:
		s.reportInternalViolation("EpochMonotone", fmt.Sprintf("broker %d knew of epoch %d of %s, and goes back to epoch %d", b.id, prev.epoch, log.Name, epoch))
	case log.Start() > log.DurableEnd() || log.DurableEnd() > log.End():
		s.reportInternalViolation("EndsInOrder", fmt.Sprintf("broker %d, %s: start %d, stable end %d, end %d", b.id, log.Name, log.Start(), log.DurableEnd(), log.End()))
	case high > log.DurableEnd():
		s.reportInternalViolation("HighWatermarkStable", fmt.Sprintf("broker %d counts %s as committed up to offset %d, and has nothing on its disk from offset %d on", b.id, log.Name, high-1, log.DurableEnd()))
	case high < prev.highWatermark && epoch == prev.epoch && !(s.cluster != nil && !p.IsLeader() && log.End() == log.Start()): // but for a damaged one that is copied anew
		s.reportInternalViolation("HighWatermarkMonotone", fmt.Sprintf("broker %d counted %s as committed up to offset %d, and in the same epoch, %d, no longer counts offset %d", b.id, log.Name, prev.highWatermark-1, epoch, high))
	case log.End() < prev.end && p.IsLeader():
		s.reportInternalViolation("LeaderAppendOnly", fmt.Sprintf("broker %d leads %s, had offset %d, and takes back all from offset %d on", b.id, log.Name, prev.end-1, log.End()))
	}
	switch {
	case !p.IsLeader():
	case s.cluster != nil:
		s.cluster.checkLeader(b, p, epoch != prev.epoch)
		if high > prev.highWatermark && isSameSlice(prev.isr, p.ISR()) { // else it may have been another one when that happened
			b.checkMinISR(p, high)
		}
	default:
		if at := (logKey{log.TopicID, log.Partition}); high > s.committed[at].end {
			s.committed[at] = commitPointAt(log, high)
		}
	}
	key := logKey{log.TopicID, log.Partition}
	if s.commitLatency.last != nil {
		s.recordCommitLatency(key, p, prev)
	}
	if p.IsLeader() {
		// A process leads only in epochs that began after its registration, so never in one that an earlier process led in
		// (rule S6). A disk that lost what it had confirmed may have lost the registration.
		isIntact := !b.diskFaults.corrupted && !b.diskFaults.lostSyncedData
		if led, ok := b.observed.ledEpochs[key]; ok && led.incarnation != b.starts && led.epoch >= epoch && isIntact {
			s.reportInternalViolation("LedInOldEpoch", fmt.Sprintf("broker %d leads %s in epoch %d, as it did before it was restarted", b.id, log.Name, epoch))
		}
		b.observed.ledEpochs[key] = ledEpoch{epoch, b.starts}
	}
	if log.End() < prev.end {
		// A follower may cut what was never committed; what was is committed for good.
		b.observed.durableEnds[key] = min(b.observed.durableEnds[key], log.End())
		if b.isInSync(key) {
			b.observed.durableEnds[key] = max(b.observed.durableEnds[key], s.committed[key].end)
		}
	}
	if !isResetPending(log) {
		b.observed.durableEnds[key] = max(b.observed.durableEnds[key], high, log.DurableEnd())
	}
	*prev = replicaState{log, epoch, high, log.End(), log.DurableEnd(), p.ISR(), isResetPending(log), b.checkLastStableOffset(prev, p, epoch)}
}

// isResetPending says whether the log was emptied, to start where its leader's does, and that is not stable yet: until then a
// follower tells nobody (rule S2), and its next process may find the old log.
func isResetPending(log *storage.Log) bool {
	return log.DurableStart() < log.Start() && log.DurableEnd() == log.Start()
}

// isSameSlice says whether two ISRs are the same one, and not only alike.
func isSameSlice(a, b []int32) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// checkMinISR sees to it that nothing is committed while fewer replicas are in sync than the setting asks for, or than there are without
// those that a move adds (rule S3).
func (b *broker) checkMinISR(p *replica.Partition, high record.Offset) {
	known := b.process.Image().Partition(p.Log.TopicID, p.Log.Partition)
	if known == nil {
		return
	}
	image := b.process.Image()
	configs := b.config.OfTopic(func(name string) (string, bool) {
		if value, ok := image.Setting(p.Topic, name); ok { // internal topics have their own
			return value, true
		}
		return image.BrokerSetting("", name) // the dynamic cluster default overrides the static config
	})
	if n, minISR := len(p.ISR()), min(configs.Int("min.insync.replicas"), len(known.Before())); n < minISR {
		b.sim.reportInternalViolation("HighWatermarkBacked", fmt.Sprintf("%s: broker %d's high watermark is %d with %d replicas in sync, and must not move with fewer than %d",
			p.Log.Name, b.id, high, n, minISR))
	}
}

// checkLastStableOffset judges that a leader takes back no last stable offset within its epoch.
func (b *broker) checkLastStableOffset(prev *replicaState, p *replica.Partition, epoch record.LeaderEpoch) record.Offset {
	if b.sim.transactions == nil || !p.IsLeader() {
		return -1
	}
	stable := p.Log.LastStableOffset(p.HighWatermark())
	if stable < prev.lastStableOffset && epoch == prev.epoch {
		b.sim.reportInternalViolation("StableEndMonotone", fmt.Sprintf("broker %d, %s: last stable offset %d after %d in epoch %d", b.id, p.Log.Name, stable, prev.lastStableOffset, epoch))
	}
	return stable
}
