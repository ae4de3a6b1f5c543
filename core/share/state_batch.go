package share

import (
	"math"
	"slices"

	"barnabas/core/record"
)

// DeliveryState is the delivery state of a record. The values are Kafka's.
type DeliveryState int8

// The delivery states.
const (
	Available    DeliveryState = 0
	Acquired     DeliveryState = 1 // locked for a member; never persisted
	Acknowledged DeliveryState = 2
	Archived     DeliveryState = 4
)

// isTerminal reports whether the record will never be delivered again.
func (d DeliveryState) isTerminal() bool { return d == Acknowledged || d == Archived }

// StateBatch is a range of offsets with the same delivery state and count.
type StateBatch struct {
	First, Last   record.Offset
	State         DeliveryState
	DeliveryCount int16
}

// isValid validates a batch from a request or a record.
func (b *StateBatch) isValid() bool {
	return b.First >= 0 && b.First <= b.Last && b.Last < math.MaxInt64 && b.DeliveryCount >= 0 &&
		(b.State == Available || b.State == Acknowledged || b.State == Archived)
}

// newer returns the later of two states of the same record. The delivery count never decreases, and
// at the same count a terminal state follows an available one. Merging is therefore commutative and
// idempotent.
func (b *StateBatch) newer(c *StateBatch) *StateBatch {
	if c.DeliveryCount > b.DeliveryCount || c.DeliveryCount == b.DeliveryCount && c.State > b.State {
		return c
	}
	return b
}

// mergeBatches merges two lists of batches, dropping offsets below start. Each list must be sorted
// and free of overlaps.
func mergeBatches(a, b []StateBatch, start record.Offset) []StateBatch {
	a, b = slices.Clone(a), slices.Clone(b) // the loop trims the first batch of each
	all := make([]StateBatch, 0, len(a)+len(b))
	add := func(c StateBatch) {
		if c.First = max(c.First, start); c.First > c.Last {
			return
		}
		if n := len(all); n > 0 && all[n-1].Last+1 == c.First && all[n-1].State == c.State && all[n-1].DeliveryCount == c.DeliveryCount {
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

// areValidBatches reports whether the batches are valid, sorted and free of overlaps.
func areValidBatches(all []StateBatch) bool {
	for i := range all {
		if !all[i].isValid() || i > 0 && all[i].First <= all[i-1].Last {
			return false
		}
	}
	return true
}
