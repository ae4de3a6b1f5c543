package storage

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

func TestTombstonesAreKeptWhileAPeerKeepsThem(t *testing.T) {
	for name, c := range map[string]struct {
		retention, clockShift time.Duration
		firstKey              string
	}{
		"agreement":        {firstKey: "other"},
		"longer retention": {retention: time.Hour, firstKey: "deleted"},
		"earlier clock":    {clockShift: -time.Hour, firstKey: "deleted"},
	} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		enableFastCompaction(&r.options)
		d, config := r.mustOpen(), compactedConfig()
		config.SegmentBytes, config.DeleteRetention = 1, time.Millisecond
		var l *Log
		r.step(func() {
			l = d.Create(topic, 0, "orders-0")
			l.Configure(config)
			l.RestrictCleanup(func() (CleanupLimits, env.Timestamp) {
				limits := CleanupLimits{DeleteRetentionMs: c.retention.Milliseconds()}
				return limits, r.clock.Wall() + env.Timestamp(c.clockShift.Milliseconds())
			})
		})
		other := keyValue{"other", "v"}
		for _, x := range []keyValue{{"deleted", "v"}, {"deleted", ""}, other, other, other, other, other} {
			r.step(func() { mustAppendAsLeader(l, keyedBatch(1, x), 0) })
			r.advance(200 * time.Millisecond)
			r.step(func() { l.AdvanceHighWatermark(l.End()) })
		}
		var left []keyedRecord
		r.runTask(func(s *task.Task) { left, _ = readKeyed(s, l) })
		if left[0].key != c.firstKey || l.compaction.swaps == 0 {
			t.Errorf("%s: first key after %d compactions: got %q, want %q", name, l.compaction.swaps, left[0].key, c.firstKey)
		}
	}
}
