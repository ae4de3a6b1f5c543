package storage

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Writeback runs out of disk space, so the journal fills up. Once space is freed, the journal
// drains and accepts records without any other trigger.
func TestAFullJournalIsEmptiedWhenThereIsRoomAgain(t *testing.T) {
	p := newModelHarness(1, simdisk.PosixMin)
	err := p.startAndRun(func(t *task.Task) error {
		l := p.create([16]byte{1}, 0, "orders-0")
		lack := p.machine.Inject(simdisk.Rule{
			Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "*.log", Effect: simdisk.FailBefore, Error: env.ErrNoSpace,
		})
		err := error(nil)
		for n := 0; err == nil; n++ {
			if n > 1000 {
				return errors.New("the journal never fills up")
			}
			err = p.append(t, l, 1, 3000, -1)
		}
		if !errors.Is(err, journal.ErrFull) && !errors.Is(err, ErrBusy) {
			return fmt.Errorf("unexpected error from a full journal: %w", err)
		}
		t.Sleep(p.loop.Now().Add(time.Second))
		lack.End()
		t.Sleep(p.loop.Now().Add(time.Second))
		for range 20 {
			if err := p.append(t, l, 1, 3000, -1); err != nil {
				return fmt.Errorf("append after space was freed: %w", err)
			}
			t.Sleep(p.loop.Now().Add(50 * time.Millisecond))
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// Offset commits and transaction markers are accepted while producers are blocked, but may not use
// the whole control entry reserve.
func TestOffsetsOfGroupsHaveRoomWhenProducersHaveNone(t *testing.T) {
	p := newModelHarness(1, simdisk.PosixMin)
	err := p.startAndRun(func(t *task.Task) error {
		orders, offsets := p.create([16]byte{1}, 0, "orders-0"), p.create([16]byte{2}, 0, "__consumer_offsets-0")
		p.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "*.log", Effect: simdisk.FailBefore, Error: env.ErrNoSpace})
		fill := func(l *Log) (n int, err error) {
			for ; err == nil && n < 1000; n++ {
				err = p.append(t, l, 1, 1000, -1)
			}
			return n - 1, err
		}
		if _, err := fill(orders); err == nil {
			return errors.New("the journal never fills up")
		}
		if err := orders.checkLeaderCapacity(1000, true); err != nil {
			return fmt.Errorf("transaction marker rejected: %w", err)
		}
		switch n, err := fill(offsets); {
		case n == 0:
			return fmt.Errorf("offset commit rejected: %w", err)
		case err == nil:
			return errors.New("offset commits used the whole reserve")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// Segment reads fail for two seconds. Readers wait, and nothing is marked corrupt.
func TestTransientReadErrorsMarkNothingCorrupt(t *testing.T) {
	p := newModelHarness(2, simdisk.PosixMin)
	if err := p.startAndRun(func(t *task.Task) error { return setUpSegments(p, t) }); err != nil {
		t.Fatal(err)
	}
	p.kill(simdisk.ProcessDeath)
	reads := p.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpReadAt), Files: "*.log", Effect: simdisk.FailPartly, Until: p.kernel.Now().Add(2 * time.Second),
	})
	if _, err := p.checkRecovery(p.history[p.floor:]); err != nil {
		t.Error(err)
	}
	if reads.Fired == 0 {
		t.Error("no read failed")
	}
}

// The journal fails before a failure callback is registered. Recovery must not wait for commits
// that never complete.
func TestFailureReachesALaterCallback(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var told []error
	r.step(func() { d.journal.Fail(env.ErrIO) })
	r.step(func() { d.OnFailure(func(err error) { told = append(told, err) }) })
	r.advance(time.Millisecond)
	r.step(func() { d.journal.Fail(env.ErrReadOnly) })
	r.advance(time.Millisecond)
	if len(told) != 1 || !errors.Is(told[0], env.ErrIO) {
		t.Errorf("told %v", told)
	}
}

// Recovery rewrites batches that are not known durable and leaves corrupt ones in place. Tail
// batches may then be out of offset order in the journal, and all their segments must be retained.
func TestTheJournalIsKeptForTheOldestBatchThatNoFileHas(t *testing.T) {
	l := newLog(nil, 1, topic, 0, "orders-0")
	l.offsets.MarkSynced(1)
	for i, segment := range []uint32{2, 9, 7, 5, 8} {
		l.tail = append(l.tail, batchInfo{
			base: record.Offset(i), end: record.Offset(i) + 1, location: journal.Location{Segment: segment}, lost: segment == 5,
		})
	}
	for oldest, want := range map[uint32]uint32{10: 7, 7: 7, 3: 3} {
		if got := l.syncer.oldestNeededSegment(oldest); got != want {
			t.Errorf("needed from %d on, with segment %d: want %d", got, oldest, want)
		}
	}
}

// The largest batch fits in a segment together with the largest table of a previous commit. A
// changed segment size applies to segments created after the restart.
func TestTheLargestBatchFitsIntoASegment(t *testing.T) {
	r := newHarness(49, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.Journal = JournalOptions{
		SegmentBytes: 64 << 10, BytesMax: 16 << 20, CommitBytesMax: 16 << 10, ArenaBytesMax: 8 << 20, ChunkBytes: 64 << 10,
	}
	d := r.mustOpen()
	r.step(func() { mustAppendAsLeader(d.Create(topic, 0, "orders-0"), newBatch(0, 1, 0, "v"), 0) })
	r.advance(time.Second)
	r.crash(simdisk.PowerLoss)
	o := &r.options.Journal
	o.SegmentBytes, o.CommitBytesMax = 1<<20, 128<<10
	o.BatchBytesMax = o.SegmentBytes - o.CommitBytesMax - 64<<10
	d = r.mustOpen()
	l := d.Find(topic, 0)
	put := func(bytes int) error {
		p := newBatch(l.End(), 1, 0, strings.Repeat("x", bytes-72))
		_, err := l.AppendAsLeader(p, mustParseHeader(p), 0)
		return err
	}
	for range 3 {
		r.step(func() {
			for i := range 4000 { // entries without a payload, so their commit is only a table
				l.BeginEpoch(record.LeaderEpoch(i % 2))
			}
		})
		r.step(func() {
			if err := put(o.BatchBytesMax); err != nil {
				t.Error(err)
			}
			if err := put(o.BatchBytesMax + 10); err == nil {
				t.Error("a larger batch was accepted")
			}
		})
		r.advance(time.Second)
	}
	r.crash(simdisk.PowerLoss)
	if l = r.mustOpen().Find(topic, 0); l.End() != 4 {
		t.Errorf("the log ends at %d", l.End())
	}
}

// The batches that recovery rewrites may exceed a segment size that was reduced since.
func TestLargeBatchesOutliveASmallerSegmentSize(t *testing.T) {
	r := newHarness(49, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.Durability, r.options.CheckpointBytes = Replicated, 4<<20
	r.options.Journal = JournalOptions{
		SegmentBytes: 1 << 20, BytesMax: 16 << 20, CommitBytesMax: 16 << 10, ArenaBytesMax: 8 << 20, ChunkBytes: 64 << 10,
	}
	d := r.mustOpen()
	r.step(func() { d.Create(topic, 0, "orders-0") })
	r.advance(2 * time.Second)
	for i := range 5 {
		r.step(func() { _ = appendBytes(d.Find(topic, 0), 400<<10) })
		for d.Find(topic, 0).DurableEnd() <= record.Offset(i) {
			r.advance(100 * time.Microsecond)
		}
	}
	r.options.Journal.SegmentBytes = 256 << 10
	for range 3 {
		r.crash(simdisk.ProcessDeath)
		d = r.mustOpen()
		r.step(func() { _ = appendBytes(d.Find(topic, 0), 1) })
		r.advance(time.Second)
	}
	if served := r.readableOffsets(d.Find(topic, 0)); served != "01234567" {
		t.Errorf("served are %q", served)
	}
}

// The journal's last segment may exceed the new journal size limit, or one new segment may be as
// large as all existing ones.
func TestAJournalOfAnotherSizeTakesRecords(t *testing.T) {
	for _, now := range []int{64 << 10, 4 << 20} {
		r := newHarness(49, simdisk.PosixMin)
		defer r.kernel.End()
		o := &r.options.Journal
		o.SegmentBytes, o.BytesMax, o.ArenaBytesMax = 1<<20, 8<<20, 8<<20
		r.options.CheckpointBytes = 2 << 20
		d := r.mustOpen()
		r.step(func() { d.Create(topic, 0, "orders-0") })
		for range 21 {
			r.step(func() {
				if err := appendBytes(d.Find(topic, 0), 250<<10); err != nil {
					t.Fatal(err)
				}
			})
			r.advance(10 * time.Millisecond)
		}
		r.checkpoint()
		r.crash(simdisk.PowerLoss)
		o.SegmentBytes, o.BytesMax = now, 8*now
		d = r.mustOpen()
		r.advance(5 * time.Second)
		r.step(func() {
			if err := appendBytes(d.Find(topic, 0), 1000); err != nil {
				t.Errorf("with segments of %d bytes: %v", now, err)
			}
		})
	}
}
