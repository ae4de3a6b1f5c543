package health

import (
	"testing"
	"time"

	"barnabas/core/metric"
	"barnabas/core/task"
)

func TestLoadExplainsStalls(t *testing.T) {
	for _, test := range []struct {
		latency   time.Duration
		eachWrite Work
		want      Slowness
	}{
		{400 * time.Millisecond, Work{4096, 1}, NotSlow},
		{time.Hour, Work{}, NotSlow}, // hung
		{time.Second, Work{4096, 1}, SlowSuspected},
		{3 * time.Second, Work{loadedBytesPerSecond / 2, 20}, SlowSuspected},
		{3 * time.Second, Work{3 * loadedBytesPerSecond, 1}, NotSlow},
		{3 * time.Second, Work{4096, 3 * loadedOperationsPerSecond}, NotSlow},
	} {
		d, now := SlowDetector{}, task.Instant(0)
		for ; now.Sub(0) < time.Minute; now = now.Add(d.Interval()) {
			n := int64(now.Sub(0) / test.latency)
			d.Observe(now, Progress{uint64(n), true}, Work{n * test.eachWrite.Bytes, n * test.eachWrite.Operations})
		}
		if got := d.Slowness(now); got != test.want {
			t.Errorf("%+v every %v: got %d, want %d", test.eachWrite, test.latency, got, test.want)
		}
	}
}

// The load has the period of the heartbeats, which thus always find the disk idle.
func TestSlowCommitsBetweenHeartbeatsAreSampled(t *testing.T) {
	const period, pause = 2 * time.Second, 200 * time.Millisecond
	for latency, want := range map[time.Duration]Slowness{time.Millisecond: NotSlow, period - pause: SlowSuspected} {
		d, now, commits := SlowDetector{}, task.Instant(0), metric.Histogram{}
		for now.Sub(0) < 15*time.Second {
			n, phase := int64(now.Sub(0)/period), now.Sub(0)%period
			for commits.Count() < n {
				commits.Observe(latency)
			}
			d.ObserveCommits(now, commits)
			d.Observe(now, Progress{uint64(n), phase >= period-latency}, Work{4096 * n, n})
			if d.NeedsSample(now) {
				now = now.Add(d.Interval())
			} else {
				now = now.Add(period - phase)
			}
		}
		if got := d.Slowness(now); got != want || d.NeedsSample(now) != (want != NotSlow) {
			t.Errorf("commits of %v: got %d, want %d; needs a sample: %t", latency, got, want, d.NeedsSample(now))
		}
	}
}

func TestRelapsesMultiplyTheSlowHold(t *testing.T) {
	d, now := SlowDetector{}, task.Instant(0)
	expectHold := func(want time.Duration) {
		d.Confirm(now)
		now = now.Add(want)
		if d.Slowness(now-1) != SlowConfirmed || d.Slowness(now) != NotSlow {
			t.Fatalf("hold: got %v, want %v", d.hold, want)
		}
	}
	for _, want := range []time.Duration{minSlowHold, 4 * minSlowHold, 16 * minSlowHold, maxSlowHold, maxSlowHold} {
		expectHold(want)
	}
	now = now.Add(2 * maxSlowHold)
	expectHold(minSlowHold)
}
