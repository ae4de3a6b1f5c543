package linearizability

import "cmp"

func compare[T cmp.Ordered](a, b T) int { return cmp.Compare(a, b) }

// checkCopies checks for batches that were read although their send failed, or that were observed
// at several offsets.
func (c *checker) checkCopies() {
	for n := range c.instances {
		i := &c.instances[n]
		if i.op < 0 {
			continue
		}
		send := &c.h.Operations[i.op]
		if send.Outcome == Failed {
			c.reporter.addFinding(AbortedRead, i.base, []int32{i.op, i.read}, "value %v was read at offset %d, but its send failed",
				i.first+Value(i.from), i.base+int64(i.from))
		}
		if i.next != 0 && c.h.Clients[send.Client].Class != Retrying {
			c.reportCopies(i, &c.instances[i.next])
		}
	}
}

// reportCopies reports two instances of a batch that was sent only once or idempotently.
func (c *checker) reportCopies(a, b *instance) {
	proof := []int32{a.op, a.by, b.by}
	if from, to := max(a.from, b.from), min(a.to, b.to); from < to {
		c.reporter.addFinding(Duplicate, a.base+int64(from), proof, "value %v is at both offset %d and offset %d",
			a.first+Value(from), a.base+int64(from), b.base+int64(from))
		return
	}
	if b.from < a.from {
		a, b = b, a
	}
	first, second := a.base+int64(a.from), b.base+int64(b.from)
	if first < second {
		c.reporter.addFinding(IntSendSkip, first, proof, "a batch is not contiguous: value %v is at offset %d, and value %v at offset %d",
			a.first+Value(a.from), first, b.first+Value(b.from), second)
		return
	}
	c.reporter.addFinding(IntNonmonotonicSend, second, proof, "a batch is reordered: value %v is at offset %d, and the later value %v at offset %d",
		a.first+Value(a.from), first, b.first+Value(b.from), second)
}

// checkOffsets scans the log in offset order. Batches must not overlap, and those of an idempotent
// client must be in the order of sending.
func (c *checker) checkOffsets() {
	var before *instance // the instance with the highest end so far
	for n := range c.order {
		i := c.sorted(n)
		if i.base < 0 {
			c.reporter.addFinding(TornBatch, 0, []int32{i.op, i.by}, "value %v is at offset %d, so its batch would begin at a negative offset",
				i.first+Value(i.from), i.base+int64(i.from))
		}
		if before != nil && i.base < before.end() {
			c.reportOverlap(before, i)
		}
		if before == nil || i.end() > before.end() {
			before = i
		}
		c.checkSendOrder(n, i)
	}
}

// reportOverlap reports two batches that claim the same offset.
func (c *checker) reportOverlap(a, b *instance) {
	if a.op == b.op && a.op >= 0 && c.h.Clients[a.first.Client()].Class != Retrying {
		return // already reported, more precisely, as copies
	}
	proof := []int32{a.op, a.by, b.op, b.by}
	from := max(a.base+int64(a.from), b.base+int64(b.from))
	to := min(a.base+int64(a.to), b.base+int64(b.to))
	if from < to {
		c.reporter.addFinding(InconsistentOffsets, from, proof, "value %v is at offset %d, and so is value %v",
			a.first+Value(from-a.base), from, b.first+Value(from-b.base))
		return
	}
	c.reporter.addFinding(TornBatch, b.base, proof, "the batch of value %v at offset %d overlaps the batch of value %v at offset %d",
		a.first+Value(a.from), a.base+int64(a.from), b.first+Value(b.from), b.base+int64(b.from))
}

// checkSendOrder checks that an idempotent client's batches are in the order of their numbers.
func (c *checker) checkSendOrder(n int, i *instance) {
	if i.op < 0 || c.h.Clients[i.first.Client()].Class != Idempotent {
		return
	}
	s := &c.senders[i.first.Client()]
	if s.last > 0 {
		if before := c.sorted(int(s.last - 1)); i.first < before.first {
			c.reporter.addFinding(NonmonotonicSend, i.base, []int32{i.op, i.by, before.op, before.by},
				"value %v was sent before value %v, but its offset %d is after %d", i.first, before.first, i.base, before.base)
		}
	}
	s.last = int32(n) + 1
}
