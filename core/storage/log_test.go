package storage

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// TestAfterReopenTheStateIsWhatItWas runs every log operation, stops the process in each way, and
// compares the whole state.
func TestAfterReopenTheStateIsWhatItWas(t *testing.T) {
	stories := []struct {
		name string
		tell func(d *Directory, l *Log)
	}{
		{"appends as leader", func(_ *Directory, l *Log) {
			mustAppendAsLeader(l, newBatch(0, 3, 0, "a"), 1)
			mustAppendAsLeader(l, newBatch(0, 1, 0, "b"), 1)
			mustAppendAsLeader(l, newBatch(0, 2, 0, "c"), 4)
		}},
		{"appends as follower", func(_ *Directory, l *Log) {
			mustAppendAsFollower(l, slices.Concat(newBatch(0, 3, 2, "a"), newBatch(3, 1, 2, "b"), newBatch(4, 5, 6, "c")))
		}},
		{"an epoch that writes nothing", func(_ *Directory, l *Log) {
			mustAppendAsLeader(l, newBatch(0, 3, 0, "a"), 1)
			l.BeginEpoch(7)
		}},
		{"truncates within a batch", func(_ *Directory, l *Log) {
			mustAppendAsFollower(l, slices.Concat(newBatch(0, 3, 2, "a"), newBatch(3, 3, 2, "b"), newBatch(6, 3, 6, "c")))
			if got := l.Truncate(5); got != 3 {
				t.Errorf("truncated to %d, want 3", got)
			}
			mustAppendAsFollower(l, newBatch(3, 4, 8, "d"))
		}},
		{"truncates all", func(_ *Directory, l *Log) {
			mustAppendAsFollower(l, newBatch(0, 3, 2, "a"))
			l.Truncate(0)
		}},
		{"resets", func(_ *Directory, l *Log) {
			mustAppendAsFollower(l, newBatch(0, 3, 2, "a"))
			l.Reset(100)
			mustAppendAsFollower(l, newBatch(100, 2, 3, "b"))
		}},
		{"remembers producers", func(_ *Directory, l *Log) {
			for i := range int32(7) {
				mustAppendAsLeader(l, newIdempotentBatch(9, 2, i, 1), 1)
			}
			mustAppendAsLeader(l, newIdempotentBatch(11, 0, 1<<31-2, 4), 1)
		}},
		{"drops and makes again", func(d *Directory, l *Log) {
			mustAppendAsLeader(l, newBatch(0, 3, 0, "a"), 1)
			d.Drop(l)
			again := d.Create(topic, 0, "orders-0")
			if again.Number == l.Number {
				t.Error("a log number was reused")
			}
			mustAppendAsLeader(again, newBatch(0, 2, 0, "b"), 1)
		}},
	}
	for _, story := range stories {
		for _, durability := range []Durability{Fsync, Replicated} {
			for _, stop := range []string{"clean", "process", "power"} {
				r := newHarness(1, simdisk.PosixMin)
				defer r.kernel.End()
				r.options.Durability = durability
				d := r.mustOpen()
				var l *Log
				r.step(func() {
					l = d.Create(topic, 0, "orders-0")
					story.tell(d, l)
				})
				r.advance(1200 * time.Millisecond)
				r.runTask(func(s *task.Task) {
					if stop == "clean" {
						if err := d.Close(s); err != nil {
							t.Error(err)
						}
					}
				})
				before, l := stateHash(d), d.Find(topic, 0)
				var bytesBefore []byte
				if stop != "clean" {
					r.runTask(func(s *task.Task) { bytesBefore = readAllBatches(s, l) })
				}
				r.crash(map[string]simdisk.Crash{"clean": simdisk.ProcessDeath, "power": simdisk.PowerLoss}[stop])
				d = r.mustOpen()
				if after := stateHash(d); !slices.Equal(before, after) {
					t.Errorf("%s, %v, %s: state before\n%x\nafter\n%x", story.name, durability, stop, before, after)
				}
				r.runTask(func(s *task.Task) {
					if stop != "clean" && !bytes.Equal(readAllBatches(s, d.Find(topic, 0)), bytesBefore) {
						t.Errorf("%s, %v, %s: other bytes", story.name, durability, stop)
					}
				})
			}
		}
	}
}

func TestTruncationRemovesEpochsAndProducers(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	l := d.Create(topic, 0, "orders-0")
	r.step(func() {
		mustAppendAsLeader(l, newIdempotentBatch(7, 0, 0, 3), 2)
		mustAppendAsLeader(l, newIdempotentBatch(8, 0, 0, 3), 4)
		mustAppendAsLeader(l, newIdempotentBatch(9, 0, 0, 3), 6)
		l.BeginEpoch(8)
	})
	for _, c := range []struct {
		name      string
		cut       func()
		epochs    []EpochStart
		producers int
	}{
		{"an epoch that wrote nothing goes at the end", func() { l.Truncate(9) }, []EpochStart{{Epoch: 2, Start: 0}, {Epoch: 4, Start: 3}, {Epoch: 6, Start: 6}}, 3},
		{"a cut at a border", func() { l.Truncate(6) }, []EpochStart{{Epoch: 2, Start: 0}, {Epoch: 4, Start: 3}}, 2},
		{"a cut within a batch", func() { l.Truncate(5) }, []EpochStart{{Epoch: 2, Start: 0}}, 1},
		{"a reset", func() { l.Reset(50) }, nil, 0},
	} {
		r.step(c.cut)
		if !slices.Equal(l.Epochs().All(), c.epochs) || l.producers.Len() != c.producers {
			t.Errorf("%s: epochs %v, want %v; %d producers, want %d", c.name, l.Epochs().All(), c.epochs, l.producers.Len(), c.producers)
		}
	}
	if l.Start() != 50 || l.End() != 50 || l.Bytes() != 0 {
		t.Errorf("[%d,%d), %d bytes", l.Start(), l.End(), l.Bytes())
	}
}

func TestTheStartMovesAndStays(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	l := d.Create(topic, 0, "orders-0")
	r.step(func() {
		mustAppendAsFollower(l, slices.Concat(newBatch(0, 3, 2, "a"), newBatch(3, 3, 4, "b"), newBatch(6, 3, 6, "c")))
	})
	r.advance(time.Millisecond)
	r.step(func() { l.AdvanceStart(4) })
	r.step(func() { l.AdvanceStart(2) }) // the start never moves back
	r.advance(20 * time.Millisecond)
	before := stateHash(d)
	for range 2 {
		if l.Start() != 4 || l.End() != 9 || l.DurableEnd() != 9 || l.Segments() != 1 || l.Epochs().At(4) != 4 || l.Epochs().At(3) != -1 {
			t.Fatalf("start %d, end %d, durable end %d, %d segments, epochs %v", l.Start(), l.End(), l.DurableEnd(), l.Segments(), l.Epochs().All())
		}
		r.crash(simdisk.PowerLoss)
		d = r.mustOpen()
		l = d.Find(topic, 0)
		if !slices.Equal(stateHash(d), before) {
			t.Fatal("another state")
		}
	}
}

// The durable end offset advances on sync under durability=fsync, on write under
// durability=replicated, and always on sync for the metadata log.
func TestDurableEndFollowsTheDurabilityConfig(t *testing.T) {
	metadata := [16]byte{15: 1}
	for _, durability := range []Durability{Fsync, Replicated} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.options.Durability = durability
		d := r.mustOpen()
		var data, control *Log
		r.step(func() { data, control = d.Create(topic, 0, "orders-0"), d.Create(metadata, 0, "__cluster_metadata-0") })
		r.advance(7 * time.Millisecond)
		woken := 0
		data.OnDurable(func() { woken++ })
		r.step(func() { mustAppendAsLeader(data, newBatch(0, 3, 0, "a"), 1) })
		if data.End() != 3 || data.DurableEnd() != 0 {
			t.Fatalf("%v: end %d, durable end %d in the step of the append", durability, data.End(), data.DurableEnd())
		}
		r.advance(7 * time.Millisecond)
		m := d.journal.Marks()
		if data.DurableEnd() != 3 || woken == 0 || (durability == Replicated) == (m.Durable == m.Written) {
			t.Errorf("%v: durable end %d at %+v, woken %d times", durability, data.DurableEnd(), m, woken)
		}
		r.step(func() { mustAppendAsLeader(control, newBatch(0, 2, 0, "m"), 1) })
		for range 1500 {
			r.advance(5 * time.Microsecond)
			if m := d.journal.Marks(); control.DurableEnd() == 2 && m.Durable < m.Written {
				t.Fatalf("%v: metadata was acknowledged before it was synced: %+v", durability, m)
			}
		}
		if control.DurableEnd() != 2 {
			t.Errorf("%v: metadata is stuck at %d of %d: %+v", durability, control.DurableEnd(), control.End(), d.journal.Marks())
		}
	}
}

// A commit in flight must not advance the durable end over truncated offsets, which may hold
// different batches by then.
func TestCommitInFlightMakesNoTruncatedRecordDurable(t *testing.T) {
	for _, how := range []string{"truncate", "reset"} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		l := d.Create(topic, 0, "orders-0")
		r.step(func() { mustAppendAsFollower(l, newBatch(0, 3, 1, "a")) })
		r.advance(time.Millisecond)
		r.step(func() { mustAppendAsFollower(l, newBatch(3, 7, 1, "old")) })
		first := d.journal.LastSequence()
		r.step(func() {
			if how == "truncate" {
				l.Truncate(3)
			} else {
				l.Reset(3)
			}
			mustAppendAsFollower(l, newBatch(3, 9, 2, "new"))
		})
		if m := d.journal.Marks(); m.Durable >= first {
			t.Fatalf("commit %d is not in flight: %+v", first, m)
		}
		for l.DurableEnd() < 12 {
			r.advance(5 * time.Microsecond)
			m := d.journal.Marks()
			if l.DurableEnd() > 3 && m.Durable == first {
				t.Fatalf("%s: durable end %d with commit %d", how, l.DurableEnd(), first)
			}
		}
	}
}

// After an unclean election, a follower is truncated to its log start, which is also the base of
// its only segment. The new leader's batch at that offset starts earlier.
func TestFollowerTruncatedToItsStartAcceptsABatchAroundIt(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := r.mustOpen().Create(topic, 0, "orders-0")
	r.step(func() { mustAppendAsFollower(l, newBatch(0, 4, 1, "deleted")) })
	r.advance(time.Second)
	r.step(func() {
		l.AdvanceStart(4)
		mustAppendAsFollower(l, newBatch(4, 2, 1, "lost"))
	})
	r.advance(time.Second)
	want := newBatch(3, 3, 2, "new")
	r.step(func() {
		l.Truncate(4)
		mustAppendAsFollower(l, want)
	})
	if base, _, _, _ := l.FirstSegment(); base != 3 {
		t.Fatalf("the batch at offset 3 is in a segment that begins at %d", base)
	}
	r.advance(time.Second)
	r.crash(simdisk.PowerLoss)
	l = r.mustOpen().Find(topic, 0)
	r.checkpoint()
	if got := readLogBytes(r, l); l.Start() != 4 || !bytes.Equal(got, want) {
		t.Errorf("log start offset: got %d, want 4; log contents: got\n%x\nwant\n%x", l.Start(), got, want)
	}
}

// A follower fills the offset gaps of a leader that another program compacted with empty batches.
func TestAFollowerBridgesGaps(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	l := d.Create(topic, 0, "orders-0")
	r.step(func() {
		end, err := l.AppendAsFollower(slices.Concat(newBatch(0, 2, 1, "a"), newBatch(3, 2, 1, "b")))
		if err != nil || end != 5 || l.End() != 5 {
			t.Errorf("end %d, %v", end, err)
		}
		if _, err := l.AppendAsFollower([]byte("no batch")); err == nil {
			t.Error("an invalid batch was accepted")
		}
		if _, err := l.AppendAsFollower(newBatch(4, 3, 1, "c")); err == nil {
			t.Error("offsets that the log already has were accepted")
		}
	})
	r.advance(time.Second)
	r.crash(simdisk.PowerLoss)
	l = r.mustOpen().Find(topic, 0)
	want := slices.Concat(newBatch(0, 2, 1, "a"), record.Empty(2, 3, 1), newBatch(3, 2, 1, "b"))
	if got := readLogBytes(r, l); !bytes.Equal(got, want) {
		t.Errorf("log contents: got\n%x\nwant\n%x", got, want)
	}
}

func TestCommitInFlightDoesNotUndoALowerStart(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := r.mustOpen().Create(topic, 0, "orders-0")
	r.advance(time.Second)
	r.step(func() { l.Reset(5) })
	r.advance(time.Microsecond)
	r.step(func() { l.Reset(0) })
	r.advance(time.Second)
	if got := l.DurableStart(); got != 0 {
		t.Errorf("durable start offset: got %d, want 0", got)
	}
}

// Compaction on the leader replaces several batches with one empty batch. A follower whose log ends
// inside that range appends the rest of it.
func TestAFollowerEndsWithinAnEmptyBatch(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := r.mustOpen().Create(topic, 0, "orders-0")
	r.step(func() {
		mustAppendAsFollower(l, newBatch(0, 2, 1, "a"))
		if end, err := l.AppendAsFollower(slices.Concat(record.Empty(1, 5, 1), newBatch(5, 2, 1, "b"))); err != nil || end != 7 {
			t.Errorf("end %d, %v", end, err)
		}
	})
	want := slices.Concat(newBatch(0, 2, 1, "a"), record.Empty(2, 5, 1), newBatch(5, 2, 1, "b"))
	if got := readLogBytes(r, l); !bytes.Equal(got, want) {
		t.Errorf("log contents: got\n%x\nwant\n%x", got, want)
	}
}

func TestVotesAndTheBrokerEpochSurvive(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.Durability = Replicated
	d := r.mustOpen()
	if d.QuorumState() != nil || d.BrokerEpoch() != -1 {
		t.Error("a new directory has state")
	}
	durable := false
	r.step(func() {
		d.SetBrokerEpoch(12)
		d.Vote([]byte("one"), func() { durable = true })
	})
	if durable {
		t.Error("a vote took effect before it was durable")
	}
	for !durable {
		r.advance(5 * time.Microsecond)
	}
	r.crash(simdisk.PowerLoss)
	d = r.mustOpen()
	if string(d.QuorumState()) != "one" || d.BrokerEpoch() != 12 {
		t.Errorf("vote %q, epoch %d", d.QuorumState(), d.BrokerEpoch())
	}
}

func TestTimestampsAreFound(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	l := d.Create(topic, 0, "orders-0")
	at := func(base record.Offset, times ...int64) []byte {
		b := record.NewBuilder(nil, 0, 1)
		for _, ms := range times {
			b.Append(ms, nil, nil)
		}
		return b.Finish(base)
	}
	r.step(func() { mustAppendAsFollower(l, slices.Concat(at(0, 10, 20), at(2, 50), at(3, 30), at(4, 50))) })
	cases := []struct {
		timestamp int64
		limit     record.Offset
		want      record.Offset
	}{{0, 5, 0}, {20, 5, 0}, {21, 5, 2}, {50, 5, 2}, {51, 5, -1}, {21, 2, -1}}
	for _, c := range cases {
		var got TimestampMatch
		r.runTask(func(s *task.Task) { got, _ = l.FindTimestamp(c.timestamp, 0, c.limit).Wait(s) })
		if got.Found != (c.want >= 0) || got.Found && got.Base != c.want {
			t.Errorf("timestamp %d below %d: %+v, want %d", c.timestamp, c.limit, got, c.want)
		}
	}
	// from, limit, expected offset, expected timestamp
	for _, c := range [][4]int64{{0, 5, 2, 50}, {3, 5, 4, 50}, {3, 4, 3, 30}} {
		var got TimestampMatch
		r.runTask(func(s *task.Task) { got, _ = l.FindMaxTimestamp(record.Offset(c[0]), record.Offset(c[1])).Wait(s) })
		if int64(got.Base) != c[2] || got.MaxTimestamp != c[3] {
			t.Errorf("max timestamp of [%d, %d): %+v", c[0], c[1], got)
		}
	}
}

// After a truncation, a segment's max timestamp is that of the remaining batches.
func TestGreatestTimestampAfterATruncation(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	l := d.Create(topic, 0, "orders-0")
	at := func(base record.Offset, ms int64) []byte {
		b := record.NewBuilder(nil, 0, 1)
		b.Append(ms, nil, nil)
		return b.Finish(base)
	}
	r.step(func() { mustAppendAsFollower(l, slices.Concat(at(0, 10), at(1, 30), at(2, 20), at(3, 50))) })
	r.checkpoint()
	if l.offsets.SyncedEnd() != 4 {
		t.Fatalf("unexpected synced end %d", l.offsets.SyncedEnd())
	}
	r.step(func() { l.Truncate(3) })
	r.step(func() { mustAppendAsFollower(l, at(3, 5)) })
	var got TimestampMatch
	r.runTask(func(s *task.Task) { got, _ = l.FindMaxTimestamp(0, 4).Wait(s) })
	if got.Base != 1 || got.MaxTimestamp != 30 {
		t.Errorf("%+v, want offset 1 with 30", got)
	}
}

// A max timestamp lookup must ignore batches in the files beyond its limit.
func TestGreatestTimestampBelowWhatIsInFiles(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := r.mustOpen().Create(topic, 0, "orders-0")
	r.step(func() {
		mustAppendAsFollower(l, slices.Concat(newBatch(0, 1, 0, "a"), newBatch(1, 1, 0, "b"), newBatch(2, 1, 0, "c")))
	})
	r.step(func() { l.AdvanceHighWatermark(3) })
	other := r.directory.Create(topic, 1, "orders-1")
	for len(l.tail) > 0 { // until the journal segment is recycled
		r.step(func() { _ = appendBytes(other, 3000) })
		r.checkpoint()
	}
	for limit := range record.Offset(4) {
		var got TimestampMatch
		r.runTask(func(s *task.Task) { got, _ = l.FindMaxTimestamp(0, limit).Wait(s) })
		if got.Found != (limit > 0) || got.Found && got.End != limit {
			t.Errorf("below %d: %+v", limit, got)
		}
	}
}

// A failure callback that is registered after the directory went offline, for example during Open,
// is called immediately.
func TestEarlierFailureIsReported(t *testing.T) {
	r := newHarness(3, simdisk.Ordered)
	defer r.kernel.End()
	d := r.mustOpen()
	d.journal.Fail(env.ErrIO)
	var told []error
	d.OnFailure(func(err error) { told = append(told, err) })
	d.journal.Fail(env.ErrReadOnly)
	if len(told) != 1 || !errors.Is(told[0], env.ErrIO) {
		t.Errorf("told %v, want the first failure once", told)
	}
}

// A broker holds tens of thousands of logs. With the allocator's 8-byte header, a larger Log would
// take the next size class, which is 256 bytes more.
func TestLogFitsItsSizeClass(t *testing.T) {
	if got, want := reflect.TypeFor[Log]().Size(), uintptr(1536-8); got > want {
		t.Errorf("size of Log: got %d, want at most %d", got, want)
	}
}

func TestClosedLogFillsNoOffsetGap(t *testing.T) {
	r, l, _ := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.step(func() {
		if end, err := l.AppendAsFollower(newBatch(50, 1, 0, "v")); end != 40 || !errors.Is(err, ErrStopping) {
			t.Errorf("got log end %d and error %v, want 40 and %v", end, err, ErrStopping)
		}
	})
}
