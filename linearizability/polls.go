package linearizability

// checkPolls follows each client's position, and collects the observed start and end offsets.
func (c *checker) checkPolls() error {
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
		if i := c.lastInstanceIn(s.position, r.Offset); i != nil {
			c.reportSkip(at, n, s.position, r.Offset, i)
		}
	}
}

// lastInstanceIn returns the last instance that has a record in [from, to), or nil.
func (c *checker) lastInstanceIn(from, to int64) *instance {
	n := c.below(to) - 1
	if n < 0 || c.sorted(n).end() <= from {
		return nil
	}
	return c.sorted(n)
}

func (c *checker) reportSkip(at int32, n int, from, to int64, i *instance) {
	anomaly := IntPollSkip
	if n == 0 {
		anomaly = PollSkip
	}
	c.reporter.addFinding(anomaly, from, []int32{at, i.op, i.by}, "a poll returned offset %d instead of %d, skipping value %v at offset %d",
		to, from, i.first, i.base)
	if i.acked && i.read < 0 {
		c.reporter.addFinding(LostWrite, i.base, []int32{i.op, at}, "value %v was acknowledged at offset %d, but a poll skipped it and continued at offset %d",
			i.first, i.base, to)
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
