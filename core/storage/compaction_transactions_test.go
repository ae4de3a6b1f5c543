package storage

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Half of many transactions over few keys are aborted. Compaction leaves little more than each
// key's last committed record: no aborted records, no markers of empty transactions, and no entries
// in the aborted transaction list.
func TestTransactionsAreCompacted(t *testing.T) {
	r := newHarness(31, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	r.mustOpen()
	c := compactedConfig()
	c.DeleteRetention = 0
	r.step(func() { r.directory.Create(topic, 0, "orders-0").Configure(c) })
	want, fates := map[string]record.Offset{}, map[record.Offset]txnOutcome{}
	for i := range 300 {
		key := fmt.Sprint("k", i%7)
		b := record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(int64(i%2), 0, -1)
		b.Append(int64(i), []byte(key), []byte(fmt.Sprint(i, strings.Repeat("v", 100))))
		commits := i/2%2 == 0
		for _, p := range [][]byte{b.Finish(0), record.AppendMarker(nil, record.Marker{Committed: commits}, int64(i%2), 0, int64(i))} {
			for taken := false; !taken; r.advance(time.Millisecond) {
				r.step(func() {
					l := r.directory.Find(topic, 0)
					at, err := l.AppendAsLeader(p, mustParseHeader(p), 0)
					if taken = err == nil; !taken && !errors.Is(err, ErrBusy) {
						t.Fatal(err)
					}
					if l.AdvanceHighWatermark(l.DurableEnd()); taken && !mustParseHeader(p).Attributes.IsControl() {
						if fates[at] = outcomeAborted; commits {
							want[key], fates[at] = at, outcomeCommitted
						}
					}
				})
			}
		}
	}
	r.step(func() { r.directory.checkpointer.forced = true; r.directory.checkpointer.wake.Raise() })
	r.advance(100 * time.Millisecond)
	check := func(when string) {
		t.Helper()
		l := r.directory.Find(topic, 0)
		r.step(func() { l.AdvanceHighWatermark(l.End()) })
		r.runTask(func(s *task.Task) {
			markers, last := 0, map[string]record.Offset{}
			for p := readAllBatches(s, l); len(p) > 0; {
				h := mustParseHeader(p)
				if h.Attributes.IsMarker() {
					markers++
				}
				p = p[h.Length:]
			}
			visible, err := readCommitted(s, l)
			if err != nil {
				t.Fatal(err)
			}
			for _, at := range visible {
				last[fmt.Sprint("k", at/2%7)] = at
			}
			if fmt.Sprint(last) != fmt.Sprint(want) {
				t.Errorf("%s: the last records are at %v, want %v", when, last, want)
			}
			if rows := len(l.AbortedIn(0, l.End())); len(visible) > 40 || markers > 60 || rows > 30 {
				t.Errorf("%s: %d records, %d markers and %d aborted transactions are left", when, len(visible), markers, rows)
			}
			for at, got := range readOutcomes(s, l) {
				if got != fates[at] {
					t.Errorf("%s: by the markers that are left, offset %d is %d, want %d", when, at, got, fates[at])
				}
			}
		})
	}
	check("at first")
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	check("after a power loss")
}

// txnOutcome is the fate of the record at an offset.
type txnOutcome int

const (
	outcomeCommitted txnOutcome = iota
	outcomeOpen
	outcomeAborted
)

// readCommitted reads like a read_committed consumer. It skips a producer's records from the start
// of an aborted transaction to its marker.
func readCommitted(t *task.Task, l *Log) (all []record.Offset, err error) {
	end := l.LastStableOffset(l.offsets.HighWatermark())
	aborted, gone := l.AbortedIn(l.Start(), end), map[int64]bool{}
	for p := readAllBatches(t, l); len(p) > 0; {
		h, err := record.Check(p)
		if err != nil || h.BaseOffset >= end {
			return all, err
		}
		batch := p
		p = p[h.Length:]
		for _, a := range aborted {
			if a.First <= h.LastOffset() && h.BaseOffset <= a.Marker {
				gone[a.Producer] = true
			}
		}
		switch {
		case h.Attributes.IsMarker() && h.Count > 0:
			if m, err := record.ParseMarker(batch, &h); err != nil {
				return all, err
			} else if !m.Committed {
				delete(gone, h.ProducerID)
			}
		case h.Attributes.IsTransactional() && gone[h.ProducerID]:
		default:
			records, err := compress.Decompress(h.Attributes.Codec(), batch[record.HeaderBytes:h.Length])
			if err != nil {
				return all, err
			}
			_ = record.Walk(records, h.Count, func(r *record.Record) error {
				all = append(all, h.BaseOffset+record.Offset(r.OffsetDelta))
				return nil
			})
		}
	}
	return all, nil
}

// readOutcomes derives the outcomes of the remaining transactional batches from the log alone, as a
// new replica or the group coordinator does.
func readOutcomes(t *task.Task, l *Log) map[record.Offset]txnOutcome {
	all, open := map[record.Offset]txnOutcome{}, map[int64][]record.Offset{}
	for p := readAllBatches(t, l); len(p) > 0; {
		h := mustParseHeader(p)
		switch {
		case h.Attributes.IsMarker():
			m, _ := record.ParseMarker(p, &h)
			for _, at := range open[h.ProducerID] {
				if all[at] = outcomeCommitted; !m.Committed && h.Count > 0 {
					all[at] = outcomeAborted
				}
			}
			delete(open, h.ProducerID)
		case h.Attributes.IsTransactional():
			all[h.BaseOffset] = outcomeOpen
			open[h.ProducerID] = append(open[h.ProducerID], h.BaseOffset)
		}
		p = p[h.Length:]
	}
	return all
}

// The journal entry lists the removed aborted transactions, because a crash may come before the
// next checkpoint.
func TestForgottenTransactionsAreInTheJournal(t *testing.T) {
	r := &replacement{
		segment: &logSegment{base: 5, end: 90}, replaced: []segmentKey{{5, 0}, {50, 1}}, cleanEnd: 5, offsetMapEnd: 90, removedAborts: []record.Offset{7, 88},
	}
	e := r.entry()
	got, err := decodeReplacement(&e)
	if err != nil || fmt.Sprint(got.removedAborts, got.replaced, got.cleanEnd, got.offsetMapEnd) != "[7 88] [{5 0} {50 1}] 5 90" {
		t.Errorf("%+v, %v", got, err)
	}
}
