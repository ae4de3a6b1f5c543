package records

// The compaction model predicts when a compaction pass is due, how far it reaches and what it
// keeps: the newest non-aborted record of each key, and each tombstone until delete.retention.ms
// after its first pass. The scenario lets compaction finish after every step, so the log must match
// the model exactly.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/sim/scenario"
)

const (
	cleanerBackoff = 40 * time.Millisecond
	// upper bound for a due pass, which may have no effect that a consumer could wait for
	maxPassTime = 400 * time.Millisecond
)

// compactionSetup uses one broker. Replicas compact at different times, so the model could not
// predict the log of a new leader.
func compactionSetup(d *scenario.Draws) scenario.Setup {
	return singleBrokerSetup(d).With("log.cleaner.backoff.ms", itoa(cleanerBackoff.Milliseconds()))
}

// cleaner is the model of one compacted partition.
type cleaner struct {
	*harness
	partition      *partition
	cleanerOffset  int64           // end offset of the last pass
	cleanBytes     int64           // size of the segments below cleanerOffset; only set for dirty-ratio checks
	deleteHorizons map[int64]int64 // by tombstone offset: when it may be removed
	rareKeys       int             // how many keys there are besides the five frequent ones
}

// playCompaction overwrites and deletes a few keys with plain, idempotent and transactional
// producers, while the clocks advance and the cleanup policy changes.
func playCompaction(r *scenario.Run) {
	c := &cleaner{harness: newHarness(r), deleteHorizons: make(map[int64]int64), rareKeys: 8}
	lag := scenario.Pick(c, "0", clockStepsAndAHalf(c.Below(3)))
	t := c.createTopic("compacted", 1, "cleanup.policy", scenario.Pick(c, "compact", "compact", "compact,delete", "delete"), "min.cleanable.dirty.ratio", "0",
		"internal.segment.bytes", itoa(c.Between(maxSmallBatchBytes, 1600)), "segment.ms", itoa(clockStep/2), "min.compaction.lag.ms", lag,
		"message.timestamp.type", scenario.Pick(c, "CreateTime", "CreateTime", "LogAppendTime"),
		"delete.retention.ms", clockStepsAndAHalf(c.Below(2)), "index.interval.bytes", scenario.Pick(c, "0", "300", "4096"))
	// After a handover, a segment without records takes its age from the file's modification time,
	// which would restart the compaction lag. So hand over only if there is no lag.
	c.partition, c.nextBatch, c.mayHandOver, t.partitions[0].compacted = t.partitions[0], c.keyedBatch, lag == "0", true
	transactions := scenario.Pick(c, 0, 8)
	for range 36 {
		c.runRandomAction(
			action{14, c.writeRandom},
			action{4, func() { c.writeIdempotent(c.partition) }},
			action{2, func() { c.resendLastBatch(c.partition) }},
			action{transactions, func() { c.stepTransaction(c.partition) }},
			action{5, func() { c.endTransactions(); c.advanceClocks() }},
			action{3, c.changePolicy},
			action{1, c.deleteRecords},
			action{2, c.disruptDuringPass},
		)
		c.awaitAndCompare()
	}
	c.checkEpochEnds()
	c.endTransactions()
	c.setAndCompare("cleanup.policy", "compact")
	c.setAndCompare("min.compaction.lag.ms", "0")
	// The smallest offset map holds 12 keys. A pass ends where its map is full, and with a dirty ratio no
	// second pass need follow. So the remaining checks get fewer keys.
	c.rareKeys = 7
	c.rollSegment()
	c.awaitAndCompare()
	scenario.Pick(c, c.checkDirtyRatio, c.checkMaxCompactionLag)()
}

// keyedBatch returns a random batch over a few keys, including the empty key. Keys are null only if
// the topic allows it.
func (c *cleaner) keyedBatch(p *partition) *scenario.Batch {
	age := clockStep * scenario.Pick[int64](c, 0, 0, 0, 1, 2)
	b := c.randomBatch(c.Between(1, 3), func() int64 { return c.Wall() - age - int64(c.Below(3000)) })
	for i := range b.Records {
		if one := &b.Records[i]; one.Key != nil || p.isCompacted() {
			one.Key = []byte(scenario.Pick(c, "", "a", "a", "b", "ab", "a\x00", "rare "+itoa(c.Below(c.rareKeys))))
		}
	}
	return b
}

func (c *cleaner) changePolicy() {
	switch t := c.partition.topic; c.Below(4) {
	case 0:
		c.setConfig(t, "delete.retention.ms", clockStepsAndAHalf(c.Below(3)))
	case 1:
		c.setConfig(t, "message.timestamp.type", "CreateTime", "LogAppendTime")
	default:
		c.setConfig(t, "cleanup.policy", "compact", "compact", "compact,delete", "delete")
	}
}

func (c *cleaner) setAndCompare(name, value string) {
	c.setConfig(c.partition.topic, name, value)
	c.awaitAndCompare()
}

func (c *cleaner) endTransactions() {
	for i := range c.partition.producerSlots {
		if x := &c.partition.producerSlots[i]; x.openTxn != nil {
			c.endTransaction(c.partition, x)
			c.awaitAndCompare()
		}
	}
}

// rollSegment writes until a new segment is rolled. It does not wait for the pass that may follow.
func (c *cleaner) rollSegment() {
	for n := len(c.partition.segments); len(c.partition.segments) <= max(n, 1); {
		c.writeRandom()
	}
}

// disruptDuringPass disrupts the leader at about the time of a compaction pass.
func (c *cleaner) disruptDuringPass() {
	c.rollSegment()
	c.Sleep(time.Duration(c.Below(int(2 * cleanerBackoff))))
	c.disruptLeader()
}

// checkDirtyRatio checks that compaction waits until min.cleanable.dirty.ratio is exceeded.
func (c *cleaner) checkDirtyRatio() {
	c.setAndCompare("min.cleanable.dirty.ratio", scenario.Pick(c, "0.3", "0.5", "0.7"))
	for range 4 {
		c.cleanBytes = c.logSize(c.partition) - c.partition.bytesFrom(c.cleanerOffset)
		c.rollSegment()
		c.awaitAndCompare()
	}
}

// checkMaxCompactionLag checks that compaction waits until a segment's first record is older than
// max.compaction.lag.ms, which also rolls the segment.
func (c *cleaner) checkMaxCompactionLag() {
	c.setAndCompare("min.cleanable.dirty.ratio", "1")
	c.setAndCompare("segment.ms", itoa(100*clockStep))
	c.setAndCompare("max.compaction.lag.ms", clockStepsAndAHalf(1))
	for range 2 {
		c.rollSegment()
		c.awaitAndCompare()
		for range 2 {
			c.advanceClocks()
			c.awaitAndCompare()
		}
	}
}

// nextPass returns the end offset of a pass that starts now, and whether one is due. A pass stops
// at the active segment, or earlier at the first segment that is within min.compaction.lag.ms or
// has records of an open transaction.
func (c *cleaner) nextPass() (end int64, isDue bool) {
	p, now, dirty := c.partition, c.Wall(), int64(0)
	for i, s := range p.segments {
		lag := p.intConfig("min.compaction.lag.ms")
		if !p.isCompacted() || i == len(p.segments)-1 || s.end > p.readLimit(true) || lag > 0 && now-s.newest <= lag {
			break
		}
		if end = s.end; end > c.cleanerOffset {
			isDue = isDue || dirty == 0 && now-s.first > p.intConfig("max.compaction.lag.ms")
			dirty += s.size
		}
	}
	ratio, _ := strconv.ParseFloat(p.configs["min.cleanable.dirty.ratio"], 64)
	return end, isDue || dirty > 0 && float64(dirty) > ratio*float64(dirty+c.cleanBytes)
}

// compactModel compacts the model up to an offset.
func (c *cleaner) compactModel(end int64) {
	p, newest := c.partition, make(map[string]int64)
	for _, b := range p.batchesBetween(p.start, end) {
		for _, one := range b.Records {
			if one.Key != nil && !b.Control && !p.isAborted(&b) {
				newest[string(one.Key)] = one.Offset
			}
		}
	}
	for i := range p.batches {
		b := &p.batches[i]
		if b.Last >= end || b.Control {
			continue
		}
		b.Records = slices.DeleteFunc(slices.Clone(b.Records), func(one scenario.Record) bool {
			return one.Key == nil || p.isAborted(b) || newest[string(one.Key)] != one.Offset || c.tombstoneExpired(one)
		})
		for _, one := range b.Records {
			if one.Value == nil && c.deleteHorizons[one.Offset] == 0 {
				c.deleteHorizons[one.Offset] = c.Wall() + p.intConfig("delete.retention.ms")
			}
		}
	}
	c.cleanerOffset = end
}

func (c *cleaner) tombstoneExpired(one scenario.Record) bool {
	horizon := c.deleteHorizons[one.Offset]
	return horizon > 0 && horizon <= c.Wall()
}

// awaitAndCompare waits for any due pass and compares the log with the model. The model then adopts
// the broker's batches, because the broker may choose how to represent offsets without records.
func (c *cleaner) awaitAndCompare() {
	p := c.partition
	end, isDue := c.nextPass()
	if c.Sleep(2 * cleanerBackoff); isDue {
		c.Step("wait for compaction up to offset %d", end)
		c.compactModel(end)
		c.Sleep(maxPassTime)
	}
	got := c.ReadBatches(p.name, p.index, p.start, false)
	// After a restart the broker may have lost its cleaner offset, so a pass that the model does
	// not predict may remove expired tombstones.
	c.failIf(p, diffBatches(c.dataBatches(got, !isDue), c.dataBatches(p.batches, !isDue)))
	c.failIf(p, c.missingMarker(got))
	p.batches = got
	if isDue {
		c.checkCommitted()
		c.checkListOffsets()
	}
	c.checkListOffsets()
}

// dataBatches returns the nonempty data batches, with the header fields that compaction changes
// cleared.
func (c *cleaner) dataBatches(batches []scenario.Batch, withoutOverdue bool) (left []scenario.Batch) {
	for _, b := range batches {
		b.Size, b.MaxTime = 0, 0
		b.Records = slices.DeleteFunc(slices.Clone(b.Records), func(one scenario.Record) bool {
			return one.Offset < c.partition.start || withoutOverdue && c.tombstoneExpired(one)
		})
		if len(b.Records) > 0 && !b.Control {
			left = append(left, b)
		}
	}
	return left
}

// missingMarker describes a transaction whose marker was removed before its records, or returns "".
func (c *cleaner) missingMarker(batches []scenario.Batch) string {
	for _, b := range c.dataBatches(batches, false) {
		t := c.partition.transactionOf(&b)
		if t != nil && t.marker != noMarker && !slices.ContainsFunc(batches, func(m scenario.Batch) bool { return m.First == t.marker && m.Control }) {
			return fmt.Sprintf("the batch at offset %d remains, but its marker at offset %d was removed",
				b.First, t.marker)
		}
	}
	return ""
}

// checkCommitted reads with read_committed from a random offset, whose record may have been
// compacted away.
func (c *cleaner) checkCommitted() {
	p := c.partition
	from := int64(c.Between(int(p.start), int(p.readLimit(true))))
	want := slices.DeleteFunc(p.batchesBetween(from, p.readLimit(true)), func(b scenario.Batch) bool { return p.isAborted(&b) })
	c.failIf(p, diffBatches(c.dataBatches(c.ReadBatches(p.name, p.index, from, true), false), c.dataBatches(want, false)))
}
