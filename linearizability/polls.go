package linearizability

import "slices"

// checkPolls follows each client's position, and collects the observed start and end offsets.
func (c *checker) checkPolls() error {
	c.skips = c.skips[:0]
	for _, at := range c.opIndexes {
		switch o := &c.h.Operations[at]; {
		case o.Outcome != OK:
		case o.Kind == Poll:
			if err := c.checkPoll(at, o); err != nil {
				return err
			}
		case o.Kind == Latest:
			e := observedOffset{offset: o.Offset, epoch: int64(o.Epoch), op: at}
			if o.Final {
				e.epoch = anyEpoch
			}
			c.observedEnds = append(c.observedEnds, e)
		case o.Kind == Earliest:
			c.addStart(at, o.Offset)
		}
	}
	c.reportSkippedWrites()
	return nil
}

func (c *checker) checkPoll(at int32, o *Operation) error {
	s := c.sender(o.Client)
	if o.Call < s.lastPoll {
		return c.h.invalid(at, "client %d polls partition %d twice at once", o.Client, o.Partition)
	}
	s.lastPoll = o.Return
	if o.Offset >= 0 {
		s.position, s.hasPosition = o.Offset, true
	}
	if !s.hasPosition {
		return c.h.invalid(at, "client %d polls partition %d for the first time, without a start offset", o.Client, o.Partition)
	}
	for n := range o.Runs {
		c.checkRun(at, o, n, s)
		s.position = o.Runs[n].Offset + int64(o.Runs[n].Count)
		if o.Runs[n].First == Refused { // a refused record exists, and so do all before it
			c.observedEnds = append(c.observedEnds, observedOffset{offset: s.position, epoch: NoEpoch, op: at})
		}
	}
	if o.Final {
		c.observedEnds = append(c.observedEnds, observedOffset{offset: s.position, epoch: anyEpoch, op: at})
		if n := c.below(s.position) - 1; n >= 0 && c.sorted(n).end() > s.position {
			i := c.sorted(n)
			c.reporter.addFinding(TornBatch, s.position, []int32{i.op, i.by, at},
				"the log ends at %d, in the middle of the batch of value %v", s.position, i.first)
		}
	}
	return nil
}

// checkRun checks that a run starts at the client's position.
func (c *checker) checkRun(at int32, o *Operation, n int, s *clientState) {
	r := &o.Runs[n]
	switch {
	case r.Offset < s.position:
		anomaly := IntNonmonotonicPoll
		if n == 0 {
			anomaly = NonmonotonicPoll
		}
		c.reporter.addFinding(anomaly, r.Offset, []int32{at}, "a poll returned offset %d instead of %d", r.Offset, s.position)
	case r.Offset > s.position:
		c.checkSkip(skip{from: s.position, to: r.Offset, op: at}, n)
	}
}

// skip is a range of offsets that a poll has passed over.
type skip struct {
	from, to int64
	op       int32
}

// firstEndingAfter returns the position in offset order of the batch that contains the offset, or
// else of the next batch.
func (c *checker) firstEndingAfter(offset int64) int {
	n := c.below(offset)
	if n > 0 && c.sorted(n-1).end() > offset {
		return n - 1
	}
	return n
}

// checkSkip reports the first record that a poll has skipped before its run with the given index.
func (c *checker) checkSkip(s skip, run int) {
	n := c.firstEndingAfter(s.from)
	if n == len(c.order) || c.sorted(n).base >= s.to {
		return
	}
	anomaly := IntPollSkip
	if run == 0 {
		anomaly = PollSkip
	}
	i := c.sorted(n)
	offset := max(s.from, i.base)
	value := i.first.plus(offset - i.base)
	c.reporter.addFinding(anomaly, s.from, []int32{s.op, i.op, i.by},
		"a poll returned offset %d instead of %d, skipping value %v at offset %d", s.to, s.from, value, offset)
	c.skips = append(c.skips, s)
}

// reportSkippedWrites reports each acknowledged batch that was skipped and never read, once however
// many polls have skipped it.
func (c *checker) reportSkippedWrites() {
	slices.SortStableFunc(c.skips, func(a, b skip) int { return compare(a.from, b.from) })
	next := 0
	for _, s := range c.skips {
		for next = max(next, c.firstEndingAfter(s.from)); next < len(c.order) && c.sorted(next).base < s.to; next++ {
			if i := c.sorted(next); i.acked && i.read < 0 {
				c.reporter.addFinding(LostWrite, i.base, []int32{i.op, s.op},
					"value %v was acknowledged at offset %d, but a poll skipped it and continued at offset %d", i.first, i.base, s.to)
			}
		}
	}
}

// addStart records an observed start offset.
func (c *checker) addStart(at int32, offset int64) {
	c.observedStarts = append(c.observedStarts, observedOffset{offset: offset, op: at})
}

// checkStarts checks that a log without expiry starts at or before every observed record.
func (c *checker) checkStarts() {
	if c.partition.Expires || len(c.order) == 0 {
		return
	}
	for _, b := range c.observedStarts {
		if i := c.sorted(0); i.base < b.offset {
			c.reporter.addFinding(LostWrite, i.base, []int32{i.op, i.by, b.op}, "value %v was at offset %d, but the log starts at %d",
				i.first, i.base, b.offset)
		}
	}
}
