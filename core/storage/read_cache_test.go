package storage

import (
	"testing"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// Fully read ranges are evicted long before ranges that are still needed.
func TestWhatWasReadToItsEndGoesFirst(t *testing.T) {
	const size = 1 << 20
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	c := newReadCache(r.startProcess())
	spent, wanted := 0, 0
	count := func() {
		spent, wanted = 0, 0
		for _, r := range c.ranges {
			if r.consumed {
				spent++
			} else {
				wanted++
			}
		}
	}
	for i := range record.Offset(12) {
		c.add(&cachedRange{log: 1, reader: &logReader{log: new(Log)}, memory: c.disk.Buffer(size), batches: []cachedBatch{{base: i, end: i + 1}}, consumed: i%2 == 0})
	}
	if count(); spent != 2 || wanted != 6 || c.bytes != c.softLimit {
		t.Errorf("after 12 MiB: %d read and %d unread ranges cached, %d bytes", spent, wanted, c.bytes)
	}
	for i := range record.Offset(40) {
		c.add(&cachedRange{log: 2, reader: &logReader{log: new(Log)}, memory: c.disk.Buffer(size), batches: []cachedBatch{{base: i, end: i + 1}}})
	}
	if count(); spent != 0 || wanted != c.hardLimit/size || c.ranges[0].log != 2 {
		t.Errorf("after 60 MiB: %d read and %d unread ranges cached", spent, wanted)
	}
}

// The cache finds the contiguous ranges after a range, and counts the unread ones.
func TestRunsThatFollowEachOther(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	c := newReadCache(r.startProcess())
	var runs []*cachedRange
	for _, base := range []record.Offset{0, 10, 20, 30, 50, 60} { // a gap before 50
		a := &cachedRange{log: 1, reader: &logReader{log: new(Log)}, memory: c.disk.Buffer(1), batches: []cachedBatch{{base: base, end: base + 10}}, accessed: base == 10}
		c.add(a)
		runs = append(runs, a)
	}
	for _, want := range []struct{ of, last, unread int }{{0, 3, 3}, {1, 3, 2}, {2, 3, 2}, {3, 3, 2}, {4, 5, 2}, {5, 5, 2}} {
		if last, unread := c.unread(runs[want.of]); last != runs[want.last] || unread != want.unread {
			t.Errorf("after run %d: up to %d, %d unread, want run %d and %d", want.of, last.base(), unread, want.last, want.unread)
		}
	}
}

// When one reader follows another, the ranges that the first has read stay cached for the second.
func TestWhatSeveralReadStays(t *testing.T) {
	for _, behind := range []int{0, 3} {
		r := newHarness(1, simdisk.Ordered)
		defer r.kernel.End()
		c, of := newReadCache(r.startProcess()), &logReader{log: new(Log)}
		var runs []*cachedRange
		read := func(i int) {
			if i >= 0 {
				runs[i].markRead(batchView{base: runs[i].base(), end: runs[i].end()})
			}
		}
		for i := range 40 {
			at := record.Offset(i)
			runs = append(runs, &cachedRange{log: 1, reader: of, memory: c.disk.Buffer(1 << 20), batches: []cachedBatch{{base: at, end: at + 1}}})
			c.add(runs[i])
			read(i)
			if behind > 0 {
				read(i - behind)
			}
		}
		if want := map[int]int{0: c.softLimit, 3: c.hardLimit}[behind]; c.bytes != want {
			t.Errorf("with a reader %d runs behind the first, %d bytes are kept, want %d", behind, c.bytes, want)
		}
	}
}

// Unread ranges keep their room while their reader comes back, and lose it when it stays away.
func TestAbandonedRangesGiveUpTheirRoom(t *testing.T) {
	const size = 1 << 20
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	c := newReadCache(r.startProcess())
	for log := range LogNumber(c.hardLimit / size) {
		c.add(&cachedRange{log: log, reader: &logReader{log: new(Log)}, memory: c.disk.Buffer(size), batches: []cachedBatch{{end: 1}}})
	}
	for _, returns := range []bool{true, false} {
		r.advance(abandonedRangeAge)
		r.step(func() {
			for log := range LogNumber(c.hardLimit / size) {
				if returns {
					c.touch(log, 0, 0)
				}
			}
			if got := c.hasRoom(size, LoadAwaited); got == returns {
				t.Errorf("the reader returns: %t; room for another load: got %t, want %t", returns, got, !returns)
			}
		})
	}
}
