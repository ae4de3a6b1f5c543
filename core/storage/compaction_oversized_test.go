package storage

import (
	"testing"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

func TestLogAboveItsSizeLimitIsCompactedEarly(t *testing.T) {
	const segments, dirtyLimit = 20, 20 * oversizedDirtyMillionths / 1_000_000
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		l.Configure(LogConfig{SegmentBytes: 1})
		for sequence := range int32(segments + 1) { // the last segment is active
			mustAppendAsLeader(l, newIdempotentBatch(1, 0, sequence, 1), 0)
		}
	})
	r.checkpoint()
	r.step(func() {
		l.AdvanceHighWatermark(l.End())
		for _, c := range []struct {
			maxBytes int64
			dirty    record.Offset
			want     bool
		}{{1, dirtyLimit, false}, {1, dirtyLimit + 1, true}, {l.bytes, dirtyLimit + 1, false}} {
			l.config = LogConfig{Compact: true, Delete: true, RetentionAge: -1, RetentionBytes: c.maxBytes, DirtyMillionths: 1_000_000}
			l.compaction.lastPassEnd = segments - c.dirty
			if _, got := l.compaction.dirtyRatio(0, false); got != c.want {
				t.Errorf("due with %d dirty segments and retention.bytes=%d: got %t, want %t", c.dirty, c.maxBytes, got, c.want)
			}
		}
		l.config = LogConfig{SegmentBytes: 1}
	})
}
