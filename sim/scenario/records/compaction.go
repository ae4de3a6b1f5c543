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
	passTime       = 400 * time.Millisecond // a pass that is due has ended after so long, also if it changes nothing that a consumer sees
)

// compactionSetup has one broker. Replicas compact at different times, so the model could not know what a new leader has.
func compactionSetup(d *scenario.Draws) scenario.Setup {
	return alone(d).With("log.cleaner.backoff.ms", text(cleanerBackoff.Milliseconds()))
}

// cleaner is the model of one compacted partition.
type cleaner struct {
	*world
	p          *partition
	cleaned    int64           // how far the last pass came
	cleanBytes int64           // the size of the segments below that, where the ratio matters
	horizons   map[int64]int64 // the time from which a tombstone may go, by its offset
}

// compaction overwrites and deletes a few keys, with producers of all kinds, while the clocks go ahead and the policy changes.
func compaction(r *scenario.Run) {
	c := &cleaner{world: newWorld(r), horizons: make(map[int64]int64)}
	lag := scenario.Pick(c, "0", ticksAndAHalf(c.Below(3)))
	t := c.makeTopic("compacted", 1, "cleanup.policy", scenario.Pick(c, "compact", "compact", "compact,delete", "delete"), "min.cleanable.dirty.ratio", "0",
		"internal.segment.bytes", text(c.Between(smallBytesMax, 1600)), "segment.ms", text(tick/2), "min.compaction.lag.ms", lag,
		"message.timestamp.type", scenario.Pick(c, "CreateTime", "CreateTime", "LogAppendTime"),
		"delete.retention.ms", ticksAndAHalf(c.Below(2)), "index.interval.bytes", scenario.Pick(c, "0", "300", "4096"))
	// In Kafka's files a segment that has lost all its records is as young as its file, and the lag would begin anew.
	c.p, c.draw, c.handsOver, t.partitions[0].compacted = t.partitions[0], c.keyedBatch, lag == "0", true
	transactions := scenario.Pick(c, 0, 8)
	for range 36 {
		c.act(
			action{14, c.writeAny},
			action{4, func() { c.writeOnce(c.p) }},
			action{2, func() { c.writeAgain(c.p) }},
			action{transactions, func() { c.transact(c.p) }},
			action{5, func() { c.endTransactions(); c.passTick() }},
			action{3, c.changePolicy},
			action{1, c.deleteRecords},
			action{2, c.shakeInPass},
		)
		c.settle()
	}
	c.askEpochs()
	c.endTransactions()
	c.setAndSettle("cleanup.policy", "compact")
	c.setAndSettle("min.compaction.lag.ms", "0")
	scenario.Pick(c, c.waitForRatio, c.waitForLag)()
}

// keyedBatch draws a batch with few different keys, of which one is empty. Records lack a key only where the topic allows it.
func (c *cleaner) keyedBatch(p *partition) *scenario.Batch {
	age := tick * scenario.Pick[int64](c, 0, 0, 0, 1, 2)
	b := c.batchOf(c.Between(1, 3), func() int64 { return c.Wall() - age - int64(c.Below(3000)) })
	for i := range b.Records {
		if one := &b.Records[i]; one.Key != nil || p.compacts() {
			one.Key = []byte(scenario.Pick(c, "", "a", "a", "b", "ab", "a\x00", "rare "+text(c.Below(8))))
		}
	}
	return b
}

func (c *cleaner) changePolicy() {
	switch t := c.p.topic; c.Below(4) {
	case 0:
		c.set(t, "delete.retention.ms", ticksAndAHalf(c.Below(3)))
	case 1:
		c.set(t, "message.timestamp.type", "CreateTime", "LogAppendTime")
	default:
		c.set(t, "cleanup.policy", "compact", "compact", "compact,delete", "delete")
	}
}

func (c *cleaner) setAndSettle(name, value string) {
	c.set(c.p.topic, name, value)
	c.settle()
}

func (c *cleaner) endTransactions() {
	for i := range c.p.writers {
		if x := &c.p.writers[i]; x.open != nil {
			c.endTransaction(c.p, x)
			c.settle()
		}
	}
}

// closeSegment writes until the active segment is another one. It does not wait for the pass that may follow.
func (c *cleaner) closeSegment() {
	for n := len(c.p.segments); len(c.p.segments) <= max(n, 1); {
		c.writeAny()
	}
}

// shakeInPass shakes the leader at about the time of a pass.
func (c *cleaner) shakeInPass() {
	c.closeSegment()
	c.Sleep(time.Duration(c.Below(int(2 * cleanerBackoff))))
	c.shake()
}

// waitForRatio has segments wait for a pass until they are a large enough share of the log.
func (c *cleaner) waitForRatio() {
	c.setAndSettle("min.cleanable.dirty.ratio", scenario.Pick(c, "0.3", "0.5", "0.7"))
	for range 4 {
		c.cleanBytes = c.size(c.p) - c.p.bytesFrom(c.cleaned)
		c.closeSegment()
		c.settle()
	}
}

// waitForLag has segments wait for a pass until their first record is older than max.compaction.lag.ms, which also closes them.
func (c *cleaner) waitForLag() {
	c.setAndSettle("min.cleanable.dirty.ratio", "1")
	c.setAndSettle("segment.ms", text(100*tick))
	c.setAndSettle("max.compaction.lag.ms", ticksAndAHalf(1))
	for range 2 {
		c.closeSegment()
		c.settle()
		for range 2 {
			c.passTick()
			c.settle()
		}
	}
}

// due returns how far a pass reaches now, and whether there must be one. It leaves the active segment alone, and all from the first one that is
// young or has records of an open transaction.
func (c *cleaner) due() (end int64, isDue bool) {
	p, now, dirty := c.p, c.Wall(), int64(0)
	for i, s := range p.segments {
		lag := p.number("min.compaction.lag.ms")
		if !p.compacts() || i == len(p.segments)-1 || s.end > p.limit(true) || lag > 0 && now-s.newest <= lag {
			break
		}
		if end = s.end; end > c.cleaned {
			isDue = isDue || dirty == 0 && now-s.first > p.number("max.compaction.lag.ms")
			dirty += s.size
		}
	}
	ratio, _ := strconv.ParseFloat(p.settings["min.cleanable.dirty.ratio"], 64)
	return end, isDue || dirty > 0 && float64(dirty) > ratio*float64(dirty+c.cleanBytes)
}

// pass compacts the model up to an offset.
func (c *cleaner) pass(end int64) {
	p, newest := c.p, make(map[string]int64)
	for _, b := range p.between(p.start, end) {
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
			return one.Key == nil || p.isAborted(b) || newest[string(one.Key)] != one.Offset || c.isOverdue(one)
		})
		for _, one := range b.Records {
			if one.Value == nil && c.horizons[one.Offset] == 0 {
				c.horizons[one.Offset] = c.Wall() + p.number("delete.retention.ms")
			}
		}
	}
	c.cleaned = end
}

func (c *cleaner) isOverdue(one scenario.Record) bool {
	horizon := c.horizons[one.Offset]
	return horizon > 0 && horizon <= c.Wall()
}

// settle waits for the pass that is due, if any, and compares the log with the model. Then the model takes the batches as they are, since it is
// free how the broker covers offsets without records.
func (c *cleaner) settle() {
	p := c.p
	end, isDue := c.due()
	if c.Sleep(2 * cleanerBackoff); isDue {
		c.Step("wait for compaction up to offset %d", end)
		c.pass(end)
		c.Sleep(passTime)
	}
	got := c.ReadBatches(p.name, p.index, p.start, false)
	// A pass that the model does not foresee may take overdue tombstones: after a restart the broker may have forgotten how far it was.
	c.must(p, difference(c.essence(got, !isDue), c.essence(p.batches, !isDue)))
	c.must(p, c.missingMarker(got))
	p.batches = got
	if isDue {
		c.checkCommitted()
		c.listOffsets()
	}
	c.listOffsets()
}

// essence returns the batches that have records of producers, without what compaction changes in their headers.
func (c *cleaner) essence(batches []scenario.Batch, withoutOverdue bool) (left []scenario.Batch) {
	for _, b := range batches {
		b.Size, b.MaxTime = 0, 0
		b.Records = slices.DeleteFunc(slices.Clone(b.Records), func(one scenario.Record) bool {
			return one.Offset < c.p.start || withoutOverdue && c.isOverdue(one)
		})
		if len(b.Records) > 0 && !b.Control {
			left = append(left, b)
		}
	}
	return left
}

// missingMarker names a transaction that has lost its marker before its records, or returns "".
func (c *cleaner) missingMarker(batches []scenario.Batch) string {
	for _, b := range c.essence(batches, false) {
		t := c.p.transactionOf(&b)
		if t != nil && t.marker != open && !slices.ContainsFunc(batches, func(m scenario.Batch) bool { return m.First == t.marker && m.Control }) {
			return fmt.Sprintf("the batch at %d is there, and its marker at %d is not", b.First, t.marker)
		}
	}
	return ""
}

// checkCommitted reads committed records from a drawn offset on, which may be one whose record is gone.
func (c *cleaner) checkCommitted() {
	p := c.p
	from := int64(c.Between(int(p.start), int(p.limit(true))))
	want := slices.DeleteFunc(p.between(from, p.limit(true)), func(b scenario.Batch) bool { return p.isAborted(&b) })
	c.must(p, difference(c.essence(c.ReadBatches(p.name, p.index, from, true), false), c.essence(want, false)))
}
