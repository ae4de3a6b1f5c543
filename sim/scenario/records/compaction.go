package records

// The model knows when a pass of compaction is due, how far it reaches, and what it leaves: of each key the newest record that is not aborted, and
// a tombstone until delete.retention.ms after its first pass. Compaction comes to rest after each step, so the log must be exactly the model's.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/sim/scenario"
)

const (
	cleanerBackoff = 40 * time.Millisecond
	maxPassTime    = 400 * time.Millisecond // a pass that is due has ended after so long, also if it changes nothing that a consumer sees
)

// compactionSetup has one broker. Replicas compact at different times, so the model could not know what a new leader has.
func compactionSetup(d *scenario.Draws) scenario.Setup {
	return singleBrokerSetup(d).With("log.cleaner.backoff.ms", itoa(cleanerBackoff.Milliseconds()))
}

// cleaner is the model of one compacted partition.
type cleaner struct {
	*harness
	partition      *partition
	cleanerOffset  int64           // how far the last pass came
	cleanBytes     int64           // the size of the segments below that, where the ratio matters
	deleteHorizons map[int64]int64 // the time from which a tombstone may go, by its offset
}

// playCompaction overwrites and deletes a few keys, with producers of all kinds, while the clocks go ahead and the policy changes.
func playCompaction(r *scenario.Run) {
	c := &cleaner{harness: newHarness(r), deleteHorizons: make(map[int64]int64)}
	lag := scenario.Pick(c, "0", clockStepsAndAHalf(c.Below(3)))
	t := c.createTopic("compacted", 1, "cleanup.policy", scenario.Pick(c, "compact", "compact", "compact,delete", "delete"), "min.cleanable.dirty.ratio", "0",
		"internal.segment.bytes", itoa(c.Between(maxSmallBatchBytes, 1600)), "segment.ms", itoa(clockStep/2), "min.compaction.lag.ms", lag,
		"message.timestamp.type", scenario.Pick(c, "CreateTime", "CreateTime", "LogAppendTime"),
		"delete.retention.ms", clockStepsAndAHalf(c.Below(2)), "index.interval.bytes", scenario.Pick(c, "0", "300", "4096"))
	// In Kafka's files a segment that has lost all its records is as young as its file, and the lag would begin anew.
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
	scenario.Pick(c, c.checkDirtyRatio, c.checkMaxCompactionLag)()
}

// keyedBatch draws a batch with few different keys, of which one is empty. Records lack a key only where the topic allows it.
func (c *cleaner) keyedBatch(p *partition) *scenario.Batch {
	age := clockStep * scenario.Pick[int64](c, 0, 0, 0, 1, 2)
	b := c.randomBatch(c.Between(1, 3), func() int64 { return c.Wall() - age - int64(c.Below(3000)) })
	for i := range b.Records {
		if one := &b.Records[i]; one.Key != nil || p.isCompacted() {
			one.Key = []byte(scenario.Pick(c, "", "a", "a", "b", "ab", "a\x00", "rare "+itoa(c.Below(8))))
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

// rollSegment writes until the active segment is another one. It does not wait for the pass that may follow.
func (c *cleaner) rollSegment() {
	for n := len(c.partition.segments); len(c.partition.segments) <= max(n, 1); {
		c.writeRandom()
	}
}

// disruptDuringPass shakes the leader at about the time of a pass.
func (c *cleaner) disruptDuringPass() {
	c.rollSegment()
	c.Sleep(time.Duration(c.Below(int(2 * cleanerBackoff))))
	c.disruptLeader()
}

// checkDirtyRatio has segments wait for a pass until they are a large enough share of the log.
func (c *cleaner) checkDirtyRatio() {
	c.setAndCompare("min.cleanable.dirty.ratio", scenario.Pick(c, "0.3", "0.5", "0.7"))
	for range 4 {
		c.cleanBytes = c.logSize(c.partition) - c.partition.bytesFrom(c.cleanerOffset)
		c.rollSegment()
		c.awaitAndCompare()
	}
}

// checkMaxCompactionLag has segments wait for a pass until their first record is older than max.compaction.lag.ms, which also closes them.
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

// nextPass returns how far a pass reaches now, and whether there must be one. It leaves the active segment alone, and all from the first one that is
// young or has records of an open transaction.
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

// awaitAndCompare waits for the pass that is due, if any, and compares the log with the model. Then the model takes the batches as they are, since it is
// free how the broker covers offsets without records.
func (c *cleaner) awaitAndCompare() {
	p := c.partition
	end, isDue := c.nextPass()
	if c.Sleep(2 * cleanerBackoff); isDue {
		c.Step("wait for compaction up to offset %d", end)
		c.compactModel(end)
		c.Sleep(maxPassTime)
	}
	got := c.ReadBatches(p.name, p.index, p.start, false)
	// A pass that the model does not foresee may take overdue tombstones: after a restart the broker may have forgotten how far it was.
	c.failIf(p, diffBatches(c.dataBatches(got, !isDue), c.dataBatches(p.batches, !isDue)))
	c.failIf(p, c.missingMarker(got))
	p.batches = got
	if isDue {
		c.checkCommitted()
		c.checkListOffsets()
	}
	c.checkListOffsets()
}

// dataBatches returns the batches that have records of producers, without what compaction changes in their headers.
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

// missingMarker names a transaction that has lost its marker before its records, or returns "".
func (c *cleaner) missingMarker(batches []scenario.Batch) string {
	for _, b := range c.dataBatches(batches, false) {
		t := c.partition.transactionOf(&b)
		if t != nil && t.marker != noMarker && !slices.ContainsFunc(batches, func(m scenario.Batch) bool { return m.First == t.marker && m.Control }) {
			return fmt.Sprintf("the batch at %d is there, and its marker at %d is not", b.First, t.marker)
		}
	}
	return ""
}

// checkCommitted reads committed records from a drawn offset on, which may be one whose record is gone.
func (c *cleaner) checkCommitted() {
	p := c.partition
	from := int64(c.Between(int(p.start), int(p.readLimit(true))))
	want := slices.DeleteFunc(p.batchesBetween(from, p.readLimit(true)), func(b scenario.Batch) bool { return p.isAborted(&b) })
	c.failIf(p, diffBatches(c.dataBatches(c.ReadBatches(p.name, p.index, from, true), false), c.dataBatches(want, false)))
}
