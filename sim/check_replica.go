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

// committed is how far a partition was ever committed, and the epoch that wrote the last offset of that.
type committed struct {
	end   record.Offset
	epoch record.LeaderEpoch // or −1, where a log did not know it any more
	by    record.LeaderEpoch // of the leader who committed it, which may be a later one; only with several brokers
}

// committedIn returns what a leader's log says of what is committed up to the end. All of that may be deleted already.
func committedIn(log *storage.Log, end record.Offset) committed {
	if log.Start() >= end {
		return committed{end: end, epoch: log.Epochs().Before()}
	}
	return committed{end: end, epoch: log.Epochs().At(end - 1)}
}

// isIn says whether the log, which is long enough, has that history and not another one: a disk that was set back may have a
// tail that was cut since. The same epoch at the same offset is the same history before it.
func (c committed) isIn(log *storage.Log) bool {
	return c.epoch < 0 || log.Start() >= c.end || log.Epochs().At(c.end-1) == c.epoch
}

// watch remembers what a broker has shown, to see that it never takes it back.
type watch struct {
	led      map[logKey]ledEpoch          // the newest epoch each partition was led in, and by which process
	promised map[logKey]record.Offset     // outlives processes
	log      map[logKey]storage.LogNumber // that promised it: a partition that was moved away and back has another one
	logs     []seen                       // of the present process

	recovered   bool          // its recovery was judged; only with several brokers
	metadataEnd record.Offset // of the metadata log, as it was last seen
	elected     int32         // the epoch of the metadata in which it led last
	committed   record.Offset // what it took for committed when that began
	current     task.Instant  // when it last knew all metadata that were committed
}

// ledEpoch is an epoch in which a process led.
type ledEpoch struct {
	epoch record.LeaderEpoch
	start uint64
}

// seen is what was last seen of one replica.
type seen struct {
	log   *storage.Log
	epoch record.LeaderEpoch
	high  record.Offset
	end   record.Offset
	stab  record.Offset
	isr   []int32
	anew  bool // the log was emptied, and that was not stable
	// stable is the last stable offset that a leader told of, or -1.
	stable record.Offset
}

func (s *watch) newLife() {
	s.logs, s.recovered, s.metadataEnd, s.current = s.logs[:0], false, 0, 0
	s.elected = 0
}

// begins notes whose promises count.
func (s *watch) begins(log *storage.Log) {
	key := logKey{log.TopicID, log.Partition}
	if number, known := s.log[key]; known && number != log.Number {
		s.promised[key] = 0
	}
	s.log[key] = log.Number
}

// look judges the broker after a step: what may only grow has grown, and what is promised is backed.
func (b *broker) look() {
	if b.process == nil || b.process.Replicas() == nil {
		return
	}
	if b.world.cluster != nil {
		if !b.watch.recovered {
			b.watch.recovered = true
			b.judgeRecovery()
		}
		b.lookAtQuorum()
	}
	i := 0
	for p := range b.process.Replicas().All {
		for i < len(b.watch.logs) && b.watch.logs[i].log != p.Log && b.watch.logs[i].log.Number < p.Log.Number {
			i++
		}
		if i == len(b.watch.logs) || b.watch.logs[i].log != p.Log {
			b.watch.logs = append(b.watch.logs, seen{})
			copy(b.watch.logs[i+1:], b.watch.logs[i:])
			b.watch.logs[i] = seen{log: p.Log, epoch: -1}
			b.watch.begins(p.Log)
		}
		b.lookAt(&b.watch.logs[i], p)
		i++
	}
}

// lookAt judges one replica after a step of its broker. These checks run after every step, so they are cheap.
func (b *broker) lookAt(s *seen, p *replica.Partition) {
	log := p.Log
	_, epoch := p.Leader()
	high := p.HighWatermark()
	if s.high == high && s.end == log.End() && s.stab == log.StableEnd() && s.epoch == epoch && isSame(s.isr, p.ISR()) && s.anew == beginsAnew(log) {
		return
	}
	w := b.world
	if epoch != s.epoch {
		b.audits.leadersChanged(w.kernel.Now())
	}
	switch {
	case epoch < s.epoch:
		w.judge("EpochMonotone", fmt.Sprintf("broker %d knew of epoch %d of %s, and goes back to epoch %d", b.id, s.epoch, log.Name, epoch))
	case log.Start() > log.StableEnd() || log.StableEnd() > log.End():
		w.judge("EndsInOrder", fmt.Sprintf("broker %d, %s: start %d, stable end %d, end %d", b.id, log.Name, log.Start(), log.StableEnd(), log.End()))
	case high > log.StableEnd():
		w.judge("HighWatermarkStable", fmt.Sprintf("broker %d counts %s as committed up to offset %d, and has nothing on its disk from offset %d on", b.id, log.Name, high-1, log.StableEnd()))
	case high < s.high && epoch == s.epoch && !(w.cluster != nil && !p.IsLeader() && log.End() == log.Start()): // but for a damaged one that is copied anew
		w.judge("HighWatermarkMonotone", fmt.Sprintf("broker %d counted %s as committed up to offset %d, and in the same epoch, %d, no longer counts offset %d", b.id, log.Name, s.high-1, epoch, high))
	case log.End() < s.end && p.IsLeader():
		w.judge("LeaderAppendOnly", fmt.Sprintf("broker %d leads %s, had offset %d, and takes back all from offset %d on", b.id, log.Name, s.end-1, log.End()))
	}
	switch {
	case !p.IsLeader():
	case w.cluster != nil:
		w.cluster.lookAtLeader(b, p, epoch != s.epoch)
		if high > s.high && isSame(s.isr, p.ISR()) { // else it may have been another one when that happened
			b.judgeEnough(p, high)
		}
	default:
		if at := (logKey{log.TopicID, log.Partition}); high > w.committed[at].end {
			w.committed[at] = committedIn(log, high)
		}
	}
	key := logKey{log.TopicID, log.Partition}
	if w.spreading.last != nil {
		w.noteSpread(key, p, s)
	}
	if p.IsLeader() {
		// A process leads only in epochs that began after its registration, so never in one that an earlier process led in
		// (rule S6). A disk that lost what it had confirmed may have lost the registration.
		isSound := !b.trouble.damaged && !b.trouble.harmed
		if led, ok := b.watch.led[key]; ok && led.start != b.starts && led.epoch >= epoch && isSound {
			w.judge("LedInOldEpoch", fmt.Sprintf("broker %d leads %s in epoch %d, as it did before it was restarted", b.id, log.Name, epoch))
		}
		b.watch.led[key] = ledEpoch{epoch, b.starts}
	}
	if log.End() < s.end {
		// A follower may cut what was never committed; what was is committed for good.
		b.watch.promised[key] = min(b.watch.promised[key], log.End())
		if b.inSyncWith(key) {
			b.watch.promised[key] = max(b.watch.promised[key], w.committed[key].end)
		}
	}
	if !beginsAnew(log) {
		b.watch.promised[key] = max(b.watch.promised[key], high, log.StableEnd())
	}
	*s = seen{log, epoch, high, log.End(), log.StableEnd(), p.ISR(), beginsAnew(log), b.lookAtStable(s, p, epoch)}
}

// beginsAnew says whether the log was emptied, to start where its leader's does, and that is not stable yet: until then a
// follower tells nobody (rule S2), and its next process may find the old log.
func beginsAnew(log *storage.Log) bool {
	return log.StableStart() < log.Start() && log.StableEnd() == log.Start()
}

// isSame says whether two ISRs are the same one, and not only alike.
func isSame(a, b []int32) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// judgeEnough sees to it that nothing is committed while fewer replicas are in sync than the setting asks for, or than there are without
// those that a move adds (rule S3).
func (b *broker) judgeEnough(p *replica.Partition, high record.Offset) {
	known := b.process.Image().Partition(p.Log.TopicID, p.Log.Partition)
	if known == nil {
		return
	}
	image := b.process.Image()
	settings := b.settings.OfTopic(func(name string) (string, bool) {
		if value, ok := image.Setting(p.Topic, name); ok { // internal topics have their own
			return value, true
		}
		return image.BrokerSetting("", name) // the dynamic cluster default overrides the static config
	})
	if n, least := len(p.ISR()), min(settings.Int("min.insync.replicas"), len(known.Before())); n < least {
		b.world.judge("HighWatermarkBacked", fmt.Sprintf("%s: broker %d's high watermark is %d with %d replicas in sync, and must not move with fewer than %d",
			p.Log.Name, b.id, high, n, least))
	}
}

// lookAtStable judges that a leader takes back no last stable offset within its epoch.
func (b *broker) lookAtStable(s *seen, p *replica.Partition, epoch record.LeaderEpoch) record.Offset {
	if b.world.transacting == nil || !p.IsLeader() {
		return -1
	}
	stable := p.Log.CommittedEnd(p.HighWatermark())
	if stable < s.stable && epoch == s.epoch {
		b.world.judge("StableEndMonotone", fmt.Sprintf("broker %d, %s: last stable offset %d after %d in epoch %d", b.id, p.Log.Name, stable, s.stable, epoch))
	}
	return stable
}
