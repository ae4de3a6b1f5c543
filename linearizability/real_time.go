package linearizability

import (
	"math"
	"slices"
)

// observedOffset is an observed end offset, or start offset, of the log.
type observedOffset struct {
	offset int64
	epoch  int64 // leader epoch of the responding leader, or anyEpoch
	op     int32
}

// anyEpoch marks an end offset that applies to records of every epoch.
const anyEpoch = math.MaxInt64

// checkTimes checks the order of the log against real time.
//
// Batches took effect in offset order, each between its call and the first time at which it is
// known to be in the log. Such instants exist exactly if no batch was in the log before an earlier
// batch was called, which one backward scan verifies. An observed end offset adds two constraints:
// the batches beyond it took effect after the query's call, and those before it by the query's
// return.
func (c *checker) checkTimes() {
	for _, e := range c.observedEnds {
		c.reaches(e.offset, e.op)
	}
	bounds := c.bounds()
	earliest := len(c.order) - 1 // among this instance and later ones, the first known to be in the log
	for n := len(c.order) - 1; n >= 0; n-- {
		i := c.sorted(n)
		if i.ret <= c.sorted(earliest).ret {
			earliest = n
		}
		switch shown := c.sorted(earliest); {
		case shown.ret < i.call:
			c.reportLateCall(i, shown)
		case bounds[n] >= 0 && shown.ret < c.h.Operations[bounds[n]].Call:
			c.reportStaleEnd(i, shown, bounds[n])
		}
	}
}

// reaches records that the operation proves that the log had reached the offset.
func (c *checker) reaches(offset int64, op int32) {
	if n := c.below(offset) - 1; n >= 0 {
		c.sorted(n).appendedBy(c.h.Operations[op].Return, op)
	}
}

// reportLateCall reports batch i, which was sent after shown, at the same or a higher offset, was
// already in the log.
func (c *checker) reportLateCall(i, shown *instance) {
	by := &c.h.Operations[shown.by]
	proof := []int32{i.op, i.by, shown.op, shown.by}
	switch {
	case shown == i:
		c.reporter.addFinding(ReadBeforeWrite, i.base, proof, "value %v at offset %d was in the log at time %d, before it was sent at time %d", i.first, i.base, i.ret, i.call)
	case by.Kind == Send && by.Client == i.first.Client():
		c.reporter.addFinding(NonmonotonicSend, i.base, proof, "value %v at offset %d precedes value %v at offset %d, which was acknowledged to the same client before it was sent",
			i.first, i.base, shown.first, shown.base)
	default:
		c.reporter.addFinding(RealTimeOrder, i.base, proof, "value %v at offset %d precedes value %v at offset %d, which was in the log at time %d, before the former was sent at time %d",
			i.first, i.base, shown.first, shown.base, shown.ret, i.call)
	}
}

// reportStaleEnd reports a query that returned an end offset at or before batch i, although i or a
// later batch was in the log before the query began.
func (c *checker) reportStaleEnd(i, shown *instance, question int32) {
	asked := &c.h.Operations[question]
	proof := []int32{i.op, i.by, shown.by, question}
	switch {
	case asked.Kind == Latest && !asked.Final:
		c.reporter.addFinding(StaleEnd, i.base, proof, "value %v at offset %d was in the log at time %d, but at time %d the leader of epoch %d reported end offset %d",
			i.first, i.base, shown.ret, asked.Call, asked.Epoch, asked.Offset)
	case i.acked && i.read < 0:
		c.reporter.addFinding(Unseen, i.base, proof, "value %v was acknowledged at offset %d but never read: the log ends before it", i.first, i.base)
	default:
		c.reporter.addFinding(LostWrite, i.base, proof, "value %v was at offset %d, but the log ends before it", i.first, i.base)
	}
}

// bounds returns, for each instance in offset order, the latest query that excluded it although the
// leader must have had it, being of the same or a later epoch. The entry is -1 if there is none.
func (c *checker) bounds() []int32 {
	bounds := slices.Grow(c.bound[:0], len(c.order))[:len(c.order)]
	c.bound = bounds
	slices.SortStableFunc(c.observedEnds, func(a, b observedOffset) int { return compare(a.offset, b.offset) })
	var epochs []int64
	for _, e := range c.observedEnds {
		epochs = append(epochs, -e.epoch)
	}
	slices.Sort(epochs)
	epochs = slices.Compact(epochs)
	latest := newLatestQueryTree(len(epochs))
	next := 0
	for n := range c.order {
		i := c.sorted(n)
		for ; next < len(c.observedEnds) && c.observedEnds[next].offset <= i.base; next++ {
			e := &c.observedEnds[next]
			if e.epoch != NoEpoch {
				rank, _ := slices.BinarySearch(epochs, -e.epoch)
				latest.add(rank, c.h.Operations[e.op].Call, e.op)
			}
		}
		least := int64(i.epoch) // the lowest leader epoch that must have the batch
		if i.epoch == NoEpoch {
			least = anyEpoch
		}
		rank, _ := slices.BinarySearch(epochs, -least+1)
		bounds[n] = latest.of(rank)
	}
	return bounds
}

// latestQueryTree is a Fenwick tree that finds the latest query within a prefix of the leader epoch
// ranks.
type latestQueryTree struct {
	calls []int64
	ops   []int32
}

func newLatestQueryTree(ranks int) *latestQueryTree {
	l := &latestQueryTree{make([]int64, ranks+1), make([]int32, ranks+1)}
	for i := range l.ops {
		l.calls[i], l.ops[i] = math.MinInt64, -1
	}
	return l
}

// add adds a query.
func (l *latestQueryTree) add(rank int, call int64, op int32) {
	for i := rank + 1; i < len(l.ops); i += i & -i {
		if call > l.calls[i] {
			l.calls[i], l.ops[i] = call, op
		}
	}
}

// of returns the latest query with a rank below ranks, or -1.
func (l *latestQueryTree) of(ranks int) (op int32) {
	call := int64(math.MinInt64)
	op = -1
	for i := ranks; i > 0; i -= i & -i {
		if l.calls[i] > call {
			call, op = l.calls[i], l.ops[i]
		}
	}
	return op
}
