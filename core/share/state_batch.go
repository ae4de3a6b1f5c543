package share

import (
	"math"
	"slices"

	"barnabas/core/record"
)

// Delivery is what became of a record. The numbers are Kafka's.
type Delivery int8

// What may have become of a record.
const (
	Available    Delivery = 0
	Acquired     Delivery = 1 // and locked for a member; this is never written
	Acknowledged Delivery = 2
	Archived     Delivery = 4
)

// isTerminal says whether nobody gets the record any more.
func (d Delivery) isTerminal() bool { return d == Acknowledged || d == Archived }

// Batch is a range of offsets of which the same is known.
type Batch struct {
	First, Last record.Offset
	State       Delivery
	Count       int16 // how often they were given out
}

// isValid says whether a batch that came from outside makes sense.
func (b *Batch) isValid() bool {
	return b.First >= 0 && b.First <= b.Last && b.Last < math.MaxInt64 && b.Count >= 0 &&
		(b.State == Available || b.State == Acknowledged || b.State == Archived)
}

// newer returns which of two states of the same record is the later one. A record's count never falls, and with the same count it becomes
// done and not available again. So the order in which states arrive does not matter, nor whether one arrives twice.
func (b *Batch) newer(c *Batch) *Batch {
	if c.Count > b.Count || c.Count == b.Count && c.State > b.State {
		return c
	}
	return b
}

// mergeBatches returns what both lists know of the offsets from start on. Each list is in order, and its batches do not overlap.
func mergeBatches(a, b []Batch, start record.Offset) []Batch {
	a, b = slices.Clone(a), slices.Clone(b) // the first batch of each is cut
	all := make([]Batch, 0, len(a)+len(b))
	add := func(c Batch) {
		if c.First = max(c.First, start); c.First > c.Last {
			return
		}
		if n := len(all); n > 0 && all[n-1].Last+1 == c.First && all[n-1].State == c.State && all[n-1].Count == c.Count {
			all[n-1].Last = c.Last
			return
		}
		all = append(all, c)
	}
	for len(a) > 0 && len(b) > 0 {
		if b[0].First < a[0].First {
			a, b = b, a
		}
		x, y := &a[0], &b[0]
		if x.First < y.First {
			alone := *x
			alone.Last = min(x.Last, y.First-1)
			add(alone)
			if x.First = alone.Last + 1; x.First > x.Last {
				a = a[1:]
			}
			continue
		}
		both := *x.newer(y)
		both.First, both.Last = x.First, min(x.Last, y.Last)
		add(both)
		x.First, y.First = both.Last+1, both.Last+1
		if x.First > x.Last {
			a = a[1:]
		}
		if y.First > y.Last {
			b = b[1:]
		}
	}
	for _, c := range append(a, b...) {
		add(c)
	}
	return all
}

// areValidBatches says whether the batches make sense, ascend, and do not overlap.
func areValidBatches(all []Batch) bool {
	for i := range all {
		if !all[i].isValid() || i > 0 && all[i].First <= all[i-1].Last {
			return false
		}
	}
	return true
}
