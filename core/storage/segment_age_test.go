package storage

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/sim/simdisk"
)

// newBatchWithoutTimestamp returns a batch whose records have no timestamps.
func newBatchWithoutTimestamp(value string) []byte {
	b := record.NewBuilder(nil, 0, 0)
	b.Append(record.NoTimestamp, nil, []byte(value))
	return b.Finish(0)
}

// applyRetention applies retention and returns the new log start offset.
func (r *harness) applyRetention(l *Log) (start record.Offset) {
	r.step(func() {
		l.ApplyRetention(r.clock.Wall(), l.End())
		start = l.Start()
	})
	return start
}

func shortRetentionConfig() LogConfig {
	c := defaultConfig()
	c.Delete, c.RetentionAge, c.SegmentAge = true, 10*time.Second, 4*time.Second
	return c
}

// Records without timestamps age from their append time. Their segments are rolled and deleted like
// any others, and so are later segments, even across a restart.
func TestRecordsWithoutTimestampsGrowOld(t *testing.T) {
	r := newHarness(61, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		l.Configure(shortRetentionConfig())
		mustAppendAsLeader(l, newBatchWithoutTimestamp("a"), 0)
	})
	r.advance(3 * time.Second)
	r.step(func() { mustAppendAsLeader(l, newBatchWithoutTimestamp("b"), 0) })
	if l.Segments() != 1 {
		t.Errorf("%d segments after 3 of 4 seconds", l.Segments())
	}
	r.advance(3 * time.Second)
	r.step(func() { mustAppendAsLeader(l, newBatchWithoutTimestamp("c"), 0) })
	if l.Segments() != 2 {
		t.Errorf("%d segments after 6 of 4 seconds", l.Segments())
	}
	r.advance(6 * time.Second) // the first segment's newest batch is 9 seconds old
	if start := r.applyRetention(l); start != 0 {
		t.Errorf("too early: the log starts at %d", start)
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	l = r.mustOpen().Find(topic, 0)
	l.Configure(shortRetentionConfig())
	r.advance(2 * time.Second)
	if start := r.applyRetention(l); start != 2 {
		t.Errorf("after 11 of 10 seconds the log starts at %d, want 2", start)
	}
	r.advance(4 * time.Second)
	if start := r.applyRetention(l); start != 3 {
		t.Errorf("the log starts at %d, want its end 3", start)
	}
}

// A checkpoint of an older version has no write times, so the age is measured from the first
// retention check.
func TestATimeOfWritingThatIsNotKnownIsNow(t *testing.T) {
	for _, c := range []struct{ timestamp, written, number int64 }{
		{-1, 0, -1}, {0, 0, 0}, {5, 0, 5}, {-1, 7, -8},
	} {
		if got := encodeTimestamp(c.timestamp, c.written); got != c.number {
			t.Errorf("%+v was encoded as %d", c, got)
		}
		if timestamp, written := decodeTimestamp(c.number); timestamp != c.timestamp || written != c.written {
			t.Errorf("%d was decoded as %d, %d", c.number, timestamp, written)
		}
	}
	l, s := &Log{directory: &Directory{}}, &logSegment{maxTimestamp: -1}
	now := env.Timestamp(0)
	l.directory.StampWith(func() env.Timestamp { now += 1000; return now })
	if first, later := l.retentionTimestamp(s), l.retentionTimestamp(s); first != 1000 || later != 1000 {
		t.Errorf("the segment's retention timestamp changed from %d to %d", first, later)
	}
}

// Imported Kafka segments age from their files' modification times, as in Kafka.
func TestSegmentsOfKafkasWithoutTimestampsHaveTheAgeOfTheirFiles(t *testing.T) {
	r := newHarness(63, simdisk.PosixMin)
	defer r.kernel.End()
	r.machine.Wall = func() env.Timestamp { return r.clock.Wall() }
	d := r.mustOpen()
	r.step(func() {
		mustAppendAsLeader(d.Create(topic, 0, "orders-0"), newBatchWithoutTimestamp("a"), 0)
		mustAppendAsLeader(d.Create([16]byte{15: 1}, 0, "__cluster_metadata-0"), newBatch(0, 1, 0, "metadata"), 0)
	})
	r.advance(time.Second)
	r.step(func() { d.Vote([]byte("a vote"), nil) })
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.advance(11 * time.Second)
	r.crash(simdisk.PowerLoss)
	r.markLeftByKafka(true)
	if _, err := openWithLog(r); err != nil {
		t.Fatal(err)
	}
	l := r.directory.Find(topic, 0)
	l.Configure(shortRetentionConfig())
	if start := r.applyRetention(l); start != 1 {
		t.Errorf("after 11 of 10 seconds the log starts at %d, want 1", start)
	}
}

// Kafka rebuilds missing indexes, so an import must find the timestamps without them too.
func TestTimesAreKnownWithoutIndexFiles(t *testing.T) {
	for name, spoil := range map[string]func(r *harness, base string){
		"both are missing": func(r *harness, base string) {
			r.replaceFile(base+".index", nil)
			r.replaceFile(base+".timeindex", nil)
		},
		"the time index is missing": func(r *harness, base string) { r.replaceFile(base+".timeindex", nil) },
		"the time index is empty":   func(r *harness, base string) { r.replaceFile(base+".timeindex", []byte{}) },
	} {
		r := newHarness(62, simdisk.PosixMin)
		defer r.kernel.End()
		populateKafkaDirectory(r, true)
		var want []int64
		for _, s := range r.directory.Find(topic, 0).segments {
			want = append(want, s.maxTimestamp)
			spoil(r, "data/orders-0/"+strings.TrimSuffix(segment.FileName{Offset: s.base, Kind: segment.Log}.String(), ".log"))
		}
		if _, err := openWithLog(r); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for i, s := range r.directory.Find(topic, 0).segments {
			if s.maxTimestamp != want[i] || want[i] < 0 {
				t.Errorf("%s: segment %d reaches to %d, want %d", name, i, s.maxTimestamp, want[i])
			}
		}
	}
}
