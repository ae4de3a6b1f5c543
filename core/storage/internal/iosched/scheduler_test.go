package iosched

import (
	"testing"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
)

const ms = time.Millisecond

func checkReaders(t *testing.T, m result, bandwidth int64, p99 time.Duration) {
	t.Helper()
	percent := 100 * m.rates[ioclass.Consumer] / (bandwidth - m.rates[ioclass.Commit])
	t.Logf("commits: p50 %v, p99 %v; readers: %d%%", m.p50, m.p99, percent)
	if m.p99 > p99 || percent < 80 {
		t.Errorf("commit p99: got %v, want at most %v; readers' share: got %d%%, want at least 80%%", m.p99, p99, percent)
	}
}

func TestCommitsDoNotWaitBehindReaders(t *testing.T) {
	for _, c := range []struct {
		name string
		hardware
		p99 time.Duration
	}{
		{"gp3", gp3, 4 * ms},
		{"gp3 without bursts", hardware{125 << 20, 3000, 800 * time.Microsecond, 0}, 4 * ms},
		{"local SSD", localSSD, 3 * ms},
		{"small volume", hardware{10 << 20, 300, 8 * ms, 100 * ms}, 50 * ms},
		{"distant volume", hardware{125 << 20, 3000, 20 * ms, 0}, 60 * ms},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newLoadTest(c.hardware)
			defer r.loop.Kill()
			r.commit(16<<10, 2*ms)
			r.run(1)
			r.saturate(ioclass.Consumer, 16, 1<<20)
			r.run(3)
			checkReaders(t, r.run(10), c.bandwidth, c.p99)
		})
	}
}

func TestTheWindowFollowsTheDevice(t *testing.T) {
	withCredits := hardware{1000 << 20, 16_000, 800 * time.Microsecond, 100 * ms}
	r := newLoadTest(withCredits)
	defer r.loop.Kill()
	r.commit(16<<10, 2*ms)
	r.saturate(ioclass.Consumer, 16, 1<<20)
	for _, phase := range []struct {
		hardware
		seconds int64 // to adapt
		p99     time.Duration
	}{
		{withCredits, 1, 4 * ms},
		{gp3, 1, 4 * ms},
		{withCredits, 1, 4 * ms},
		{hardware{125 << 20, 3000, 20 * ms, 0}, 6, 60 * ms},
		{gp3, 6, 4 * ms},
	} {
		r.device.hardware = phase.hardware
		r.run(phase.seconds)
		checkReaders(t, r.run(3), phase.bandwidth, phase.p99)
	}
}

func TestSmallReadsAreLimitedByIOPS(t *testing.T) {
	r := newLoadTest(gp3)
	defer r.loop.Kill()
	r.commit(4096, 2*ms)
	r.saturate(ioclass.Consumer, 256, 4096)
	r.run(1)
	checkReaders(t, r.run(5), gp3.iops*4096, 4*ms)
}

func TestNoClassStarvesBesideCommits(t *testing.T) {
	r := newLoadTest(gp3)
	defer r.loop.Kill()
	for range 4 {
		r.commit(1<<20, 0)
	}
	for c := ioclass.Writeback; c <= ioclass.Scrub; c++ {
		if c != ioclass.Checkpoint {
			r.saturate(c, 8, 1<<20)
		}
	}
	r.run(1)
	m := r.run(10)
	for c := ioclass.Follower; c <= ioclass.Scrub; c++ {
		if got := m.rates[c]; got < gp3.bandwidth/200 || got > gp3.bandwidth/10 {
			t.Errorf("%v: got %d bytes/s, want 0.5%% to 10%% of the device", c, got)
		}
	}
	if got, commits := m.rates[ioclass.Writeback], m.rates[ioclass.Commit]; 10*got < 9*commits {
		t.Errorf("writeback: got %d bytes/s, want about the commits' %d", got, commits)
	}
	if counts := r.scheduler.Counts().ByClass; counts[ioclass.Commit].Waited != 0 || counts[ioclass.Scrub].Waited == 0 {
		t.Errorf("counts: got %+v, want waiting time for the scrub and none for commits", counts)
	}
}

func TestAFastDeviceGetsWholeOperations(t *testing.T) {
	r := newLoadTest(localSSD)
	defer r.loop.Kill()
	r.saturate(ioclass.Consumer, 8, 1<<20)
	reads := int(r.run(3).rates[ioclass.Consumer] * 3 >> 20)
	if r.device.requests > reads+reads/100 {
		t.Errorf("requests: got %d for %d reads", r.device.requests, reads)
	}
}

func TestAHungReadDoesNotBlockItsClass(t *testing.T) {
	r := newLoadTest(gp3)
	defer r.loop.Kill()
	ioclass.Go(r.loop, ioclass.Consumer, "hung", func(*task.Task) {
		for range 4 {
			r.file.ReadAt(memory, hungOffset)
		}
	})
	r.saturate(ioclass.Consumer, 4, 1<<20)
	checkReaders(t, r.run(2), gp3.bandwidth, 0)
}

func TestTheEstimateRecoversFromExtremes(t *testing.T) {
	for _, c := range []struct{ bandwidth, seconds, estimate int64 }{
		{lowestBandwidth / 2, 120, lowestBandwidth}, {2 * highestBandwidth, 1, highestBandwidth},
	} {
		r := newLoadTest(hardware{c.bandwidth, 1e6, time.Microsecond, 0})
		defer r.loop.Kill()
		r.commit(4096, 50*ms)
		r.saturate(ioclass.Consumer, 4, 1<<20)
		r.run(c.seconds)
		if got := r.scheduler.Counts().BytesPerSecond; got != c.estimate {
			t.Errorf("estimate for %d bytes/s: got %d, want %d", c.bandwidth, got, c.estimate)
		}
		r.device.hardware = gp3
		r.run(90)
		checkReaders(t, r.run(3), gp3.bandwidth, 4*ms)
	}
}

func TestOnlyLargeCommitsShowTheBandwidth(t *testing.T) {
	for _, size := range []int{smallCost, bulkCost} {
		r := newLoadTest(gp3)
		defer r.loop.Kill()
		r.commit(size, 0)
		r.run(2)
		m := r.scheduler.device
		if knowsBandwidth := m.bandwidth < 2*gp3.bandwidth; knowsBandwidth != (size == bulkCost) || (m.idleLatency > 0) == knowsBandwidth {
			t.Errorf("commits of %d bytes: got %d bytes/s and an idle latency of %v", size, m.bandwidth, m.idleLatency)
		}
	}
}
