package records

// The retention model deletes the oldest segment for as long as it is older than retention.ms or
// the log has at least retention.bytes without it.

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/scenario"
)

const (
	retentionCheckInterval = 20 * time.Millisecond      // log.retention.check.interval.ms
	retentionDelay         = 3 * retentionCheckInterval // time within which retention has checked every log
)

func retentionSetup(d *scenario.Draws) scenario.Setup {
	return usuallySingleBrokerSetup(d).With("log.retention.check.interval.ms", itoa(retentionCheckInterval.Milliseconds()), "log.cleaner.enable", "false",
		"replica.fetch.wait.max.ms", "10") // replicas learn each other's limits and clocks from fetches (rule S28)
}

// playRetention writes records of various ages, changes the retention limits and advances the
// clocks. After each step the log start offset must match the model exactly.
func playRetention(r *scenario.Run) {
	w := newHarness(r)
	t := w.createTopic("expiring", w.Between(1, 2), "internal.segment.bytes", itoa(w.Between(maxSmallBatchBytes, 2000)), "file.delete.delay.ms", "50",
		"segment.ms", itoa(int64(w.Between(1, 4))*clockStep), "retention.ms", scenario.Pick(w, "-1", clockStepsAndAHalf(2), clockStepsAndAHalf(4)), "retention.bytes", "-1")
	w.nextBatch = w.batchOfAnyAge
	for range 45 {
		w.runRandomAction(
			action{24, w.writeRandom},
			action{4, w.advanceClocks},
			action{4, func() { w.changeRetention(t) }},
			action{3, func() { w.setRetentionBytes(w.randomPartition()) }},
			action{2, w.deleteRecords},
			action{2, w.disruptLeader},
		)
		w.checkRetention()
	}
	w.checkAll()
	w.checkListOffsets()
	w.awaitPendingRemovals()
	w.awaitRemoval(w.randomPartition())
	w.deleteTopic(t)
	scenario.Pick(w, w.checkExpiryInRealTime, w.checkExpiryWithoutTimestamps)()
}

// batchOfAnyAge returns a random batch with keys. Sometimes its size or timestamp is exactly at, or
// one past, the limit that rolls the active segment.
func (w *harness) batchOfAnyAge(p *partition) *scenario.Batch {
	if s := p.activeSegment(); s != nil {
		room, latest := p.intConfig("internal.segment.bytes")-s.size, s.first+p.intConfig("segment.ms")
		switch kind := w.Below(6); {
		case kind == 0 && room > 2*headerBytes:
			return w.batchOfSize(room+int64(w.Below(2)), s.first)
		case kind == 1 && latest < w.Wall()+2*clockStep:
			return w.batchOfSize(3*headerBytes, latest+int64(w.Below(2)))
		}
	}
	b := w.randomBatch(w.Between(1, 3), func() int64 { return w.Wall() - clockStep*scenario.Pick[int64](w, -1, 0, 0, 0, 1, 1, 2, 3, 5) })
	for i := range b.Records {
		b.Records[i].Key = []byte("k")
	}
	return b
}

func (w *harness) changeRetention(t *topic) {
	switch w.Below(6) {
	case 0:
		w.setConfig(t, "cleanup.policy", "delete", "compact", "compact,delete")
	case 1:
		w.setConfig(t, "segment.ms", itoa(clockStep), itoa(2*clockStep), itoa(100*clockStep))
	case 2:
		w.setConfig(t, "internal.segment.bytes", itoa(w.Between(maxSmallBatchBytes, 2000)))
	case 3:
		w.setConfig(t, "retention.bytes", "-1")
	default:
		w.setConfig(t, "retention.ms", "-1", clockStepsAndAHalf(w.Below(5)), clockStepsAndAHalf(w.Below(5)))
	}
}

// setRetentionBytes sets retention.bytes to the log's size without its first one or two segments,
// or to one byte more.
func (w *harness) setRetentionBytes(p *partition) {
	if len(p.segments) > 0 {
		w.setConfig(p.topic, "retention.bytes", itoa(p.bytesFrom(p.segments[w.Below(min(len(p.segments), 2))].end)+int64(w.Below(2))))
	}
}

// applyRetention advances the model's log start offset as retention would at time now.
func (p *partition) applyRetention(now int64) {
	age, size := p.intConfig("retention.ms"), p.intConfig("retention.bytes")
	for p.hasDeletePolicy() && len(p.segments) > 0 {
		s := p.segments[0]
		if isOld, isSpare := age >= 0 && now-s.newest > age, size >= 0 && p.bytesFrom(s.end) >= size; !isOld && !isSpare {
			return
		}
		p.advanceStart(s.end)
	}
}

func (w *harness) checkRetention() {
	w.Sleep(retentionDelay)
	for _, p := range w.partitions() {
		before := fmt.Sprintf("%v with %v at time %d, with segments %+v", p, p.configs, w.Wall(), p.segments)
		p.applyRetention(w.Wall())
		got := []int64{w.Offset(p.name, p.index, scenario.Earliest, false), w.logSize(p)}
		scenario.Same(w.Run, "log start offset and size of "+before, got, []int64{p.start, p.bytesFrom(0)})
	}
}

// awaitPendingRemovals waits until no leader has a file of a deleted segment. Deletions that were
// pending at a restart wait for the default file.delete.delay.ms, which is a minute.
func (w *harness) awaitPendingRemovals() {
	for _, p := range w.partitions() {
		w.Within(time.Minute+scenario.RecoveryTimeout, func() string { return w.findDeletedSegment(p) })
	}
}

// awaitRemoval deletes all records of a partition and waits until their files are gone.
func (w *harness) awaitRemoval(p *partition) {
	w.setConfig(p.topic, "cleanup.policy", "delete")
	w.checkRetention()
	w.deleteUpTo([]*partition{p}, func(*partition) int64 { return scenario.End })
	w.Within(scenario.RecoveryTimeout, func() string { return w.findDeletedSegment(p) })
}

// findDeletedSegment describes a file of the leader that has records of a deleted segment, or
// returns "".
func (w *harness) findDeletedSegment(p *partition) string {
	first := p.end
	if len(p.segments) > 0 {
		first = p.segments[0].base
	}
	disk := w.Disk(w.leader(p))
	for _, name := range disk.Names(p.dir()) {
		number, kind, _ := strings.Cut(name, ".")
		base, _ := strconv.ParseInt(number, 10, 64)
		content, _ := disk.Bytes(p.dir() + "/" + name)
		if len(content) > 0 && (kind == "log.deleted" || kind == "log" && base < first) {
			return fmt.Sprintf("the first segment of %v begins at offset %d, but file %s still exists", p, first, name)
		}
	}
	return ""
}

// checkExpiryInRealTime lets a record expire through elapsed time rather than a clock jump.
func (w *harness) checkExpiryInRealTime() {
	age := int64(w.Between(300, 900))
	p := w.createTopic("soon", 1, "retention.ms", itoa(age)).partitions[0]
	b := w.Values("short-lived")
	w.write(p, b)
	w.Sleep(time.Duration(b.Records[0].Time+age-w.Wall())*time.Millisecond - retentionDelay)
	w.checkEnds(p)
	w.Sleep(retentionDelay)
	w.checkRetention()
}

// checkExpiryWithoutTimestamps checks that segments without timestamps roll and expire by the time
// they were written, and that a clean shutdown preserves that time.
func (w *harness) checkExpiryWithoutTimestamps() {
	p := w.createTopic("timeless", 1, "retention.ms", clockStepsAndAHalf(2), "segment.ms", clockStepsAndAHalf(1)).partitions[0]
	// The batches of clock steps 0 and 1 share a segment, as do those of steps 2 and 3. Each
	// segment expires three steps after its last batch.
	for now, start := range []int64{0, 0, 0, 0, 2, 2, 4} {
		if now < 4 {
			w.write(p, w.batchOfSize(2*headerBytes, noTimestamp))
		}
		if len(w.Brokers()) == 1 && w.OneIn(4) {
			w.Stop(1)
			w.Start(1)
			w.Calm()
		}
		w.Sleep(retentionDelay)
		p.advanceStart(start)
		w.checkEnds(p)
		w.advanceClocks()
	}
}
