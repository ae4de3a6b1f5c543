package storage

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/simdisk"
)

// A log whose backlog is half the arena throttles its producer, which is notified as soon as the
// backlog shrinks.
func TestProducersWaitForLogsThatLag(t *testing.T) {
	r := newHarness(43, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.Journal.SegmentBytes, r.options.Journal.BytesMax = 1<<20, 64<<20
	r.options.Journal.ArenaBytesMax, r.options.CheckpointBytes = 4<<20, 16<<20
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	put := func() error {
		p := newBatch(l.End(), 1, 1, strings.Repeat("x", 100_000))
		_, err := l.AppendAsLeader(p, mustParseHeader(p), 1)
		return err
	}
	var err error
	taken, told := 0, 0
	for ; err == nil && taken < 400; taken++ { // writeback never gets to run
		r.step(func() { err = put() })
	}
	if !errors.Is(err, ErrBusy) || !strings.Contains(err.Error(), "bytes await writeback") || taken < 20 || d.BytesUsed() > 8<<20 {
		t.Fatalf("after %d batches and %d bytes of journal: %v", taken, d.BytesUsed(), err)
	}
	r.step(func() { d.AwaitCapacity(func() { told++; err = put() }) })
	r.advance(time.Second)
	if told != 1 || err != nil {
		t.Errorf("%d capacity notifications, then: %v", told, err)
	}
}

// Low-traffic logs are written back before their backlog leaves the arena, even if none fills a
// whole write and no checkpoint is due. Their producers are not throttled.
func TestManyQuietLogsAreWrittenBackInTime(t *testing.T) {
	r := newHarness(44, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.Journal.SegmentBytes, r.options.Journal.BytesMax = 1<<20, 64<<20
	r.options.Journal.ArenaBytesMax, r.options.CheckpointBytes = 4<<20, 1<<30
	d := r.mustOpen()
	var logs []*Log
	r.step(func() {
		for i := range 2 * simhook.KnobManyLogs.Default() {
			logs = append(logs, d.Create(topic, int32(i), fmt.Sprintf("orders-%d", i)))
		}
	})
	for round := range 100 {
		var err error
		r.step(func() {
			for _, l := range logs {
				p := newBatch(l.End(), 1, 1, strings.Repeat("x", 1000))
				_, failed := l.AppendAsLeader(p, mustParseHeader(p), 1)
				err = errors.Join(err, failed)
			}
		})
		if r.advance(100 * time.Millisecond); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
	}
	for _, l := range logs {
		i := l.tail.search(l.offsets.FileEnd())
		if i == len(l.tail) {
			continue
		}
		if lacks := d.journalDistance(l.tail[i].location, d.journal.Position()); lacks > r.options.Journal.ArenaBytesMax {
			t.Fatalf("%s has a backlog %d bytes behind the end of the journal", l.Name, lacks)
		}
	}
}

// A log that is queued late with an old backlog goes before logs that were queued earlier with
// newer ones.
func TestTheLogThatHasLackedSomethingForLongestComesFirst(t *testing.T) {
	r := newHarness(45, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() {
		var logs []*Log
		for i := range 3 {
			l := d.Create(topic, int32(i), fmt.Sprintf("orders-%d", i))
			p := newBatch(0, 1, 1, "a")
			if _, err := l.AppendAsLeader(p, mustParseHeader(p), 1); err != nil {
				t.Fatal(err)
			}
			logs = append(logs, l)
		}
		for range d.writeback.ageQueue.Len() {
			d.writeback.ageQueue.Pop().log.writeback.inAgeQueue = false
		}
		for _, i := range []int{2, 0, 1} {
			d.enqueueByAge(logs[i])
		}
		if l, _ := d.peekOldest(); l != logs[0] {
			t.Errorf("%s comes first", l.Name)
		}
	})
}
