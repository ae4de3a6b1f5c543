package share

import (
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/record"
	"barnabas/core/task"

	"pgregory.net/rapid"
)

// Under random member actions and leader changes, a record has at most one holder, is not
// redelivered once its completion is persisted, has a delivery count that grows under each leader,
// and is never lost.
func TestARecordHasOneHolderAndEndsOnce(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		d := newPartitionFixture(t)
		d.config.RetryBackoff = time.Duration(rapid.IntRange(0, 1).Draw(r, "retry")) * time.Second
		type known struct {
			count        int16
			done, stored bool
		}
		all := map[record.Offset]*known{}
		for range rapid.IntRange(1, 150).Draw(r, "steps") {
			name := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(r, "member")
			switch rapid.IntRange(0, 9).Draw(r, "step") {
			case 0, 1, 2:
				at, has := d.partition.NextFetchOffset(d.now, &d.config)
				if !has || at > 99 {
					continue
				}
				var read []LogBatch
				for _, p := range d.log {
					if p.Last >= at {
						read = append(read, p)
					}
				}
				for _, g := range d.partition.Acquire(d.member(name), d.now, &d.config, at, read, rapid.IntRange(1, 30).Draw(r, "most"), 0) {
					for at := g.First; at <= g.Last; at++ {
						k := all[at]
						if k == nil {
							k = &known{}
							all[at] = k
						}
						if k.done || g.DeliveryCount <= k.count || g.DeliveryCount > d.config.DeliveryLimit {
							r.Fatalf("unexpected delivery of offset %d with count %d: %+v", at, g.DeliveryCount, *k)
						}
						k.count = g.DeliveryCount
					}
				}
			case 3, 4, 5:
				ack := AckType(rapid.IntRange(0, 4).Draw(r, "ack"))
				first := record.Offset(rapid.IntRange(0, 99).Draw(r, "first"))
				last := first + record.Offset(rapid.IntRange(0, 5).Draw(r, "more"))
				start := d.partition.Start()
				if d.acknowledge(name, ack, first, last) != "fine" {
					continue
				}
				for at := max(first, start); at <= last; at++ {
					all[at].done = all[at].done || ack != Release && ack != Renew
				}
			case 6:
				d.now = d.now.Add(time.Duration(rapid.IntRange(0, 40).Draw(r, "seconds")) * time.Second)
				d.partition.ExpireLocks(d.now, &d.config)
			case 7:
				d.partition.ReleaseAll(d.member(name), d.now, &d.config)
			case 8:
				d.write()
				for _, k := range all {
					k.stored = k.done
				}
			case 9:
				d.partition = NewPartition(&d.state, 0, 100)
				for _, k := range all {
					k.done, k.count = k.stored, 0
				}
			}
			d.check(r)
		}
		// All locks expire, and one member processes the remaining records.
		d.now = d.now.Add(time.Hour)
		d.partition.ExpireLocks(d.now, &d.config)
		for range 1000 {
			d.now = d.now.Add(time.Minute)
			if d.acquire("z", 100, 0) == "nothing" {
				break
			}
			for _, s := range d.partition.spans {
				if s.State == Acquired {
					d.acknowledge("z", Accept, s.First, s.Last)
					break
				}
			}
			d.partition.ReleaseAll(d.member("z"), d.now, &d.config)
		}
		if d.partition.Start() != 100 || d.partition.InFlight() != 0 {
			r.Fatalf("start offset %d with %d records in flight: %+v", d.partition.Start(), d.partition.InFlight(), d.partition.spans)
		}
	})
}

// check verifies the invariants of the spans.
func (d *partitionFixture) check(r *rapid.T) {
	p, a := d.partition, assert.Audit{}
	if p.Audit(&a); len(a.Found) > 0 || p.inFlight > int64(d.config.MaxRecordLocks) || len(p.spans) > 2*d.config.MaxRecordLocks+1 {
		r.Fatalf("from %d to %d, %d in flight: %+v: %s", p.start, p.end, p.inFlight, p.spans, a.Found)
	}
}

// Nothing is delivered until the start offset is persisted, because another leader could choose a
// later one and skip records.
func TestTheStartIsWrittenFirst(t *testing.T) {
	d := newPartitionFixture(t)
	d.partition = NewPartition(&State{Start: -1}, 30, 100)
	if got := d.acquire("a", 1, 0); got != "nothing" {
		t.Errorf("delivered before the start offset was persisted: %s", got)
	}
	if got := d.write(); got != "from 30" {
		t.Errorf("unexpected persisted state: %s", got)
	}
	if got := d.acquire("a", 1, 0); got != "30×1" {
		t.Errorf("delivery after the write: got %s", got)
	}
}

// While the outcome of a write is unknown, no records are delivered that might have to be processed
// again.
func TestNothingGoesOutWhileAWriteIsOverdue(t *testing.T) {
	d := newPartitionFixture(t)
	d.runLine("a takes 2")
	d.runLine("a accepts 0")
	w := d.partition.NextWrite(d.now)
	if w == nil || w.Start != 1 || d.partition.NextWrite(d.now) != nil {
		t.Fatalf("unexpected write %+v, or a second write in flight", w)
	}
	if got := d.runLine("b takes 1"); got != "2×1" {
		t.Errorf("delivery right after the write started: got %s", got)
	}
	d.now = d.now.Add(writeOverdueAfter + 1)
	if got := d.runLine("b takes 1"); got != "nothing" {
		t.Errorf("delivery after %v: got %s", writeOverdueAfter, got)
	}
	d.partition.WriteDone()
	if got := d.runLine("b takes 1"); got != "3×1" {
		t.Errorf("delivery after the write completed: got %s", got)
	}
}

func TestRetriesWaitLongerEachTime(t *testing.T) {
	s := Config{RetryBackoff: time.Second, MaxRetryBackoff: 5 * time.Second}
	for tries, want := range []time.Duration{0, 1, 2, 4, 5, 5} {
		if got := s.retryBackoff(int16(tries)); tries > 0 && got != want*time.Second {
			t.Errorf("backoff after %d deliveries: got %v", tries, got)
		}
	}
	d := newPartitionFixture(t)
	d.config.RetryBackoff, d.config.MaxRetryBackoff = time.Second, time.Minute
	d.runLine("a takes 1")
	d.runLine("a releases 0")
	if due := d.partition.NextDeadline(d.now); due != task.Instant(0).Add(time.Second) {
		t.Errorf("next deadline: got %v", due)
	}
	if got := d.runLine("a takes 1"); got != "1×1" {
		t.Errorf("delivery during the backoff: got %s", got)
	}
	d.now = d.now.Add(time.Second)
	if got := d.runLine("b takes 1"); got != "0×2" {
		t.Errorf("delivery after the backoff: got %s", got)
	}
}

// A stalled event loop cannot receive acknowledgements, so the stall must not expire locks.
func TestAPauseEndsNoLocks(t *testing.T) {
	if lockExpiresInPause(t) {
		t.Error("the lock expired during a pause")
	}
}

// lockExpiresInPause reports whether a 30 s lock expires in an 11 s pause that starts after 29 s.
func lockExpiresInPause(t *testing.T) bool {
	d := newPartitionFixture(t)
	d.runLine("a takes 1")
	d.now = d.now.Add(40 * time.Second)
	d.partition.ExtendLocks(11 * time.Second)
	if d.partition.ExpireLocks(d.now, &d.config) {
		return true
	}
	if d.now = d.now.Add(time.Second); !d.partition.ExpireLocks(d.now, &d.config) {
		t.Error("the lock never expires")
	}
	return false
}

func TestTheStartPassesRecordsWithoutTries(t *testing.T) {
	p := NewPartition(&State{Batches: []StateBatch{{First: 0, Last: 1, State: Available, DeliveryCount: 3}}}, 0, 2)
	if at, _ := p.NextFetchOffset(0, &Config{DeliveryLimit: 3, MaxRecordLocks: 10}); at != 2 || p.Start() != 2 {
		t.Errorf("got next offset %d and start offset %d, although all records before 2 have reached the delivery limit", at, p.Start())
	}
}
