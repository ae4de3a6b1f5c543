package core

import (
	"slices"

	"barnabas/core/internal/health"
	"barnabas/core/internal/ioclass"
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
	if mutant.On(mutant.HungDiskUnnoticed) {
		return
	}
	if w.slowness() == health.SlowConfirmed {
		b.directory.ProbeDisk() // the broker may have no other writes since it gave way
	}
	writes, _ := b.directory.Progress()
	w.detector.ObserveCommits(now, b.directory.JournalCounts().Took)
	w.detector.Observe(now, writes, b.diskWork())
	if w.detector.NeedsSample(now) {
		b.env.Loop.Arm(&w.timer, now.Add(w.detector.Interval()), w.sample)
	}
}

// diskWork returns the work that can explain a stalled write, which is what storing records has cost
// the disk since the start. The scheduler keeps all other classes from filling the device's queue (rule
// A12). If they proceed while a write stalls, they have overtaken it, and are no cause of its delay.
func (b *Broker) diskWork() (sum health.Work) {
	for _, class := range b.directory.IOCounts().ByClass {
		explainsStall := isOnWritePath(class.Class)
		if mutant.On(mutant.ReadsExcuseStall) {
			explainsStall = true
		}
		if explainsStall {
			sum.Bytes += class.Bytes
			sum.Operations += class.Operations
		}
	}
	return sum
}

// isOnWritePath reports whether the class stores the records that acknowledgements wait for.
func isOnWritePath(c ioclass.Class) bool {
	return c == ioclass.Commit || c == ioclass.Preallocation || c == ioclass.Writeback || c == ioclass.Checkpoint
}
