package core

import (
	"slices"

	"barnabas/core/internal/health"
	"barnabas/core/internal/ioclass"
	"barnabas/core/internal/planted"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// slowDiskWatch samples this broker's disk for health.SlowDetector. controller_slow_brokers.go is the
// controller's side.
type slowDiskWatch struct {
	broker   *Broker
	detector health.SlowDetector
	timer    task.Timer
	listed   []int32 // the slow brokers in the last heartbeat response
}

func (w *slowDiskWatch) slowness() health.Slowness {
	return w.detector.Slowness(w.broker.env.Loop.Now())
}

// onHeartbeat takes the slow brokers from the response to a heartbeat, and what that heartbeat reported.
func (w *slowDiskWatch) onHeartbeat(reported health.Slowness, slow []int32) {
	b := w.broker
	if reported == health.SlowSuspected && slices.Contains(slow, b.self) {
		w.detector.Confirm(b.env.Loop.Now())
		b.heartbeatNow.Raise()
	}
	// The previous list still applies, because a new controller may not have heard from those brokers yet.
	b.replicas.SetSlowBrokers(slices.Concat(slow, w.listed))
	w.listed = slices.Clone(slow)
	if !w.timer.IsSet() {
		w.sample()
	}
}

func (w *slowDiskWatch) sample() {
	b, now := w.broker, w.broker.env.Loop.Now()
	if b.isStopped() || !b.isServing || b.image.Brokers.Len() < 2 {
		return
	}
	if mutant.On(planted.HungDiskUnnoticed) {
		return
	}
	if w.slowness() == health.SlowConfirmed {
		b.directory.ProbeDisk() // the broker may have no other writes since it gave way
	}
	writes, _ := b.directory.Progress()
	w.detector.Observe(now, writes, b.diskWork())
	if w.detector.NeedsSample(now) {
		b.env.Loop.Arm(&w.timer, now.Add(w.detector.Interval()), w.sample)
	}
}

// diskWork returns what the disk has completed since the start, without the optional work for which no
// client or replica waits. The scheduler holds that work back, so it excuses no stall.
func (b *Broker) diskWork() (sum health.Work) {
	for _, class := range b.directory.IOCounts().ByClass {
		if class.Class == ioclass.Scrub || class.Class == ioclass.Compaction || class.Class == ioclass.Upload {
			continue
		}
		sum.Bytes += class.Bytes
		sum.Operations += class.Operations
	}
	return sum
}
