package iosched

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

const (
	// paceFactor is how much faster than the load paced work proceeds, so that it ends long before the
	// load has produced as much again.
	paceFactor = 4
	// paceInterval is how often a waiting task samples the load.
	paceInterval = 2 * time.Millisecond
)

// Pacer spreads one kind of background work over time. The window alone does not protect commits from a
// burst: a device's cache and the file system's journal absorb it at once, and the next sync waits for
// all of it. The zero value is ready for use.
type Pacer struct {
	balance   int64 // bytes that may still be started; negative while the last step is being paid for
	updatedAt task.Instant
	loadBytes int64 // Scheduler.loadBytes at that time

	isBusy  bool // a task has its turn
	waiters []*task.Pending[task.Done]
}

// Step is a part of the work that a Pacer spreads.
type Step struct {
	Bytes int
	// MinRate is the pace under a light load, in bytes per second.
	MinRate int64
	// IsBehind reports whether the work must hurry.
	IsBehind func() bool
}

// Wait returns when the step may start, and reports whether the work is being paced. It is not if it is
// behind, or if no commit has waited for the device lately. The disk is a Scheduler; any other sets no pace.
// The caller must hold no lock that an acknowledgement may need.
func (p *Pacer) Wait(t *task.Task, disk env.Disk, step Step) (isPaced bool) {
	s, ok := disk.(*Scheduler)
	if !ok {
		return false
	}
	isFree := func() bool { return s.host.Loop.Now() >= s.quietFrom || step.IsBehind() }
	if isFree() {
		return false
	}
	p.awaitTurn(t)
	defer p.endTurn()
	// Time without work earns nothing, or the next burst would not be paced.
	p.balance = max(p.balance, min(p.balance+p.earn(s, step.MinRate), 0))
	for p.balance < 0 {
		if isFree() {
			return false
		}
		t.Sleep(s.host.Loop.Now().Add(paceInterval))
		p.balance += p.earn(s, step.MinRate)
	}
	p.balance -= int64(step.Bytes)
	return true
}

// earn returns the bytes that the load or the time since the last call allow.
func (p *Pacer) earn(s *Scheduler, minRate int64) int64 {
	now := s.host.Loop.Now()
	byTime := minRate / 1000 * min(now.Sub(p.updatedAt), time.Minute).Microseconds() / 1000
	byLoad := paceFactor * (s.loadBytes - p.loadBytes)
	p.updatedAt, p.loadBytes = now, s.loadBytes
	return max(byTime, byLoad)
}

func (p *Pacer) awaitTurn(t *task.Task) {
	if p.isBusy {
		turn := task.NewPending[task.Done](t.Loop())
		p.waiters = append(p.waiters, turn)
		_, _ = turn.Wait(t)
	}
	p.isBusy = true
}

// endTurn passes the turn to the first waiter, so that no other task overtakes it.
func (p *Pacer) endTurn() {
	if len(p.waiters) == 0 {
		p.isBusy = false
		return
	}
	next := p.waiters[0]
	p.waiters = p.waiters[1:]
	next.Complete(task.Done{}, nil)
}
