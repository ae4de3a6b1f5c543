package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// populateKafkaCompacted makes a directory look as if Apache Kafka had compacted its log. Batches
// are missing in the middle and at the end of the first segment, and at the start of the second. It
// returns the remaining batches.
func populateKafkaCompacted(r *harness, clean bool) (left [][]byte) {
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		c := defaultConfig()
		c.SegmentBytes, c.IndexIntervalBytes = 6000, 500
		l.Configure(c)
		for i := range 30 {
			mustAppendAsLeader(l, newBatch(0, 2, record.LeaderEpoch(i/8), strings.Repeat("v", 300)), record.LeaderEpoch(i/8))
		}
		mustAppendAsLeader(d.Create([16]byte{15: 1}, 0, "__cluster_metadata-0"), newBatch(0, 1, 0, "metadata"), 0)
	})
	r.advance(time.Second)
	r.step(func() {
		voted := task.NewSignal(d.env.Loop)
		d.Vote([]byte("a vote"), voted.Raise)
	})
	if err := r.stop(); err != nil {
		panic(err)
	}
	segments := slices.Clone(d.Find(topic, 0).segments)
	r.crash(simdisk.PowerLoss)
	for i, s := range segments {
		name := "orders-0/" + segment.FileName{Offset: s.base, Kind: segment.Log}.String()
		text, _ := r.readFile(name)
		var batches [][]byte
		for p := []byte(text); len(p) > 0; {
			h := mustParseHeader(p)
			batches = append(batches, bytes.Clone(p[:h.Length]))
			p = p[h.Length:]
		}
		switch i {
		case 0:
			batches = slices.Concat(batches[:2], batches[4:len(batches)-1])
		case 1:
			batches = batches[1:]
		}
		left = append(left, batches...)
		if i > 1 {
			continue
		}
		r.replaceFile("data/"+name, slices.Concat(batches...))
		// indexes are derived data, so Kafka's are not needed
		for _, kind := range []segment.Kind{segment.OffsetIndex, segment.TimeIndex} {
			r.replaceFile("data/orders-0/"+segment.FileName{Offset: s.base, Kind: kind}.String(), nil)
		}
	}
	r.replaceFile("data/cleaner-offset-checkpoint", segment.EncodeOffsets([]segment.PartitionOffset{{Topic: "orders", Offset: 20}}))
	r.markLeftByKafka(clean)
	return left
}

// A log that Kafka compacted is readable as it is. A read of a removed offset returns the next
// batch, even across segments, and never reloads forever.
func TestALogWithGapsIsRead(t *testing.T) {
	for _, clean := range []bool{true, false} {
		r := newHarness(31, simdisk.PosixMin)
		defer r.kernel.End()
		left := populateKafkaCompacted(r, clean)
		if said, err := openWithLog(r); err != nil || strings.Contains(said, "CUT") {
			t.Fatalf("clean %t: %v %s", clean, err, said)
		}
		checkReadsAcrossGaps(t, r, fmt.Sprintf("clean %t", clean), left)
		l := r.directory.Find(topic, 0)
		more := newBatch(60, 2, 9, "more")
		r.step(func() { mustAppendAsLeader(l, more, 9) })
		r.advance(time.Second)
		r.crash(simdisk.PowerLoss)
		r.mustOpen()
		checkReadsAcrossGaps(t, r, "after a crash", append(left, more))
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.PowerLoss)
		r.mustOpen()
		checkReadsAcrossGaps(t, r, "after a stop", append(left, more))
	}
}

// checkReadsAcrossGaps reads one batch from each offset of the log.
func checkReadsAcrossGaps(t *testing.T, r *harness, when string, left [][]byte) {
	t.Helper()
	l := r.directory.Find(topic, 0)
	last := mustParseHeader(left[len(left)-1])
	if end := last.EndOffset(); l.Start() != 0 || l.End() != end {
		t.Fatalf("%s: the log is [%d, %d), want [0, %d)", when, l.Start(), l.End(), end)
	}
	for at := l.Start(); at < l.End(); at++ {
		i := slices.IndexFunc(left, func(p []byte) bool { h := mustParseHeader(p); return h.EndOffset() > at })
		r.runTask(func(tk *task.Task) {
			for loads := 0; ; loads++ {
				s := &Slice{}
				err := l.Read(s, at, l.End(), 1, true)
				if err == ErrNotInMemory && loads < 5 {
					if _, err = l.Load(at).Wait(tk); err == nil {
						continue
					}
				}
				if err != nil {
					t.Errorf("%s, offset %d, after %d loads: %v", when, at, loads, err)
					return
				}
				if got := slices.Concat(s.Parts...); !bytes.Equal(got, left[i]) {
					t.Errorf("%s, offset %d: %d bytes, want the batch at %d", when, at, len(got), mustParseHeader(left[i]).BaseOffset)
				}
				s.Release()
				return
			}
		})
	}
	if n := len(l.CorruptRanges()); n > 0 {
		t.Errorf("%s: %d corrupt ranges", when, n)
	}
	if all := readLogBytes(r, l); !bytes.Equal(all, slices.Concat(left...)) {
		t.Errorf("%s: the whole log has %d bytes", when, len(all))
	}
}

// Each load finds the gap of one segment. If a run of empty segments evicted its own first gap, the
// reader would start over forever.
func TestAdjacentGapsDoNotEvictEachOther(t *testing.T) {
	l := newLog(&Directory{}, 1, topic, 0, "orders-0")
	gaps := 2 * record.Offset(simhook.KnobHoles.Default())
	for range gaps {
		at := l.reads.gaps.skip(0)
		l.reads.addGap(at, at+10)
	}
	if got := l.reads.gaps.skip(0); got != 10*gaps {
		t.Errorf("offset after the gaps: got %d, want %d", got, 10*gaps)
	}
}

// The truncation removes no byte of the segment, but the segment must give up the offsets of its gap.
func TestTruncationAtAGapShortensTheSegment(t *testing.T) {
	r := newHarness(31, simdisk.PosixMin)
	defer r.kernel.End()
	left := populateKafkaCompacted(r, true)
	r.replaceFile("data/cleaner-offset-checkpoint", segment.EncodeOffsets(nil))
	l := r.mustOpen().Find(topic, 0)
	end := l.segments[0].end - 2
	left = slices.DeleteFunc(left, func(p []byte) bool { return mustParseHeader(p).BaseOffset >= end })
	if err := r.truncateGuarded(l, end); err != nil || l.End() != end {
		t.Fatalf("got log end %d and error %v, want %d", l.End(), err, end)
	}
	if s := l.segments[0]; s.end != end || s.sealed {
		t.Errorf("active segment: got end %d (sealed: %t), want %d and unsealed", s.end, s.sealed, end)
	}
	next := newBatch(end, 1, 9, "next")
	r.step(func() { mustAppendAsFollower(l, next) })
	r.checkpoint()
	r.reopen()
	if got := r.batchAt(r.replica(0), end); !bytes.Equal(got, next) {
		t.Errorf("batch in the former gap: got %d bytes, want %d", len(got), len(next))
	}
	if got, want := r.replica(0).Bytes(), len(slices.Concat(left...))+len(next); got != int64(want) {
		t.Errorf("log bytes: got %d, want %d", got, want)
	}
}
