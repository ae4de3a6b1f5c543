package health

import (
	"time"

	"barnabas/core/metric"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// Slowness is what a heartbeat says about a disk that works, but slowly. The values are part of the
// protocol.
type Slowness int8

// The degrees of slowness.
const (
	NotSlow       Slowness = iota
	SlowSuspected          // writes keep stalling, and the broker's load does not explain that
	SlowConfirmed          // a controller has found the other brokers much faster, and the hold has not ended
)

const (
	// minSlowWindow keeps a short session timeout from making an ordinary disk count as slow.
	minSlowWindow = 9 * time.Second
	// samplesPerWindow sets the sampling interval. Most samples stall if a write takes over two intervals.
	samplesPerWindow = 32
	// heldStallWeight lowers that threshold during a hold, so that a disk near it does not flap.
	heldStallWeight = 3

	// A disk that completes work at these rates is loaded, however long its queue is. Any sound volume,
	// including a hard disk, is faster.
	loadedBytesPerSecond      = 10 << 20
	loadedOperationsPerSecond = 100

	// A disk may look sound only because it is idle. Each relapse therefore multiplies the hold.
	minSlowHold    = time.Minute
	maxSlowHold    = time.Hour
	slowHoldFactor = 4
)

// Work counts what a disk has completed.
type Work struct{ Bytes, Operations int64 }

// timeSince returns how long the slowest sound disk would be busy with the work since an earlier count.
func (w Work) timeSince(earlier Work) time.Duration {
	return max(time.Duration(w.Bytes-earlier.Bytes)*(time.Second/loadedBytesPerSecond),
		time.Duration(w.Operations-earlier.Operations)*(time.Second/loadedOperationsPerSecond))
}

// SlowDetector turns samples of a broker's disk into its Slowness.
type SlowDetector struct {
	SessionTimeout time.Duration

	last        Progress
	work        Work
	loadedUntil task.Instant // completed work explains the stalls until then
	score       int          // stalled samples minus those with progress, at most samplesPerWindow
	activeUntil task.Instant // the last stall is recent until then
	hasResumed  bool         // a write has completed since the score rose from 0, so the disk does not just hang
	hold        time.Duration
	heldUntil   task.Instant

	commits      metric.Histogram
	watchedUntil task.Instant // a slow commit is recent until then
}

// Window is how long a controller compares a suspected broker with the others.
func (d *SlowDetector) Window() time.Duration { return max(d.SessionTimeout, minSlowWindow) }

// Interval is the time between samples while NeedsSample holds.
func (d *SlowDetector) Interval() time.Duration { return d.Window() / samplesPerWindow }

// NeedsSample reports whether the next sample must follow after an Interval.
func (d *SlowDetector) NeedsSample(now task.Instant) bool {
	return d.last.IsWaiting || now < max(d.activeUntil, d.heldUntil, d.watchedUntil)
}

// Slowness returns the disk's state.
func (d *SlowDetector) Slowness(now task.Instant) Slowness {
	switch {
	case now < d.heldUntil:
		return SlowConfirmed
	case d.keepsStalling(now) && d.hasResumed:
		return SlowSuspected
	}
	return NotSlow
}

func (d *SlowDetector) keepsStalling(now task.Instant) bool {
	return d.score >= samplesPerWindow/2 && now < d.activeUntil
}

// ObserveCommits takes the latencies of all journal commits so far, and asks for samples if the new ones
// were slow. Otherwise only heartbeats begin the sampling, and they may keep falling into the pauses of
// a periodic load.
func (d *SlowDetector) ObserveCommits(now task.Instant, commits metric.Histogram) {
	if n := commits.Count() - d.commits.Count(); n > 0 && commits.Sum-d.commits.Sum >= time.Duration(n)*d.Interval() {
		d.watchedUntil = now.Add(d.Window() / 2)
	}
	d.commits = commits
}

// Observe records a sample. One of an idle disk proves nothing.
func (d *SlowDetector) Observe(now task.Instant, writes Progress, work Work) {
	d.loadedUntil = min(max(d.loadedUntil, now).Add(work.timeSince(d.work)), now.Add(d.Window()))
	isLoaded, isHeld := d.loadedUntil >= now.Add(d.Interval()), now < d.heldUntil
	switch {
	case writes.IsWaiting && writes == d.last && !isLoaded:
		weight := 1
		if isHeld {
			weight = heldStallWeight
		}
		d.score, d.activeUntil = min(d.score+weight, samplesPerWindow), now.Add(d.Window()/2)
	case d.last.IsWaiting || writes != d.last && !writes.IsWaiting:
		d.score = max(d.score-1, 0)
		d.hasResumed = d.score > 0
	}
	d.last, d.work = writes, work
	if mutant.On(mutant.SlowBrokerReturns) {
		return
	}
	if isHeld && d.keepsStalling(now) {
		d.heldUntil = now.Add(d.hold)
	}
}

// Confirm begins a hold, which lasts until the disk has not been slow for the hold's duration.
func (d *SlowDetector) Confirm(now task.Instant) {
	if now.Sub(d.heldUntil) > maxSlowHold {
		d.hold = 0
	}
	d.hold = min(max(slowHoldFactor*d.hold, minSlowHold), maxSlowHold)
	d.heldUntil = now.Add(d.hold)
}
