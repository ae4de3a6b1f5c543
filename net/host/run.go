package host

import (
	"sync"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Call is an input that calls a function on the loop.
type Call func()

// Happen calls the function.
func (c Call) Happen() { c() }

// Post queues an input for the loop, as a completion or an arrival. It may be called from any
// goroutine and never blocks. Inputs are dropped after the host has finished.
func (h *Host) Post(in task.Input, completion bool) {
	h.mu.Lock()
	if h.finished {
		h.mu.Unlock()
		return
	}
	if completion {
		h.completions = append(h.completions, in)
	} else {
		h.arrivals = append(h.arrivals, in)
	}
	asleep := h.sleeping
	h.sleeping = false
	h.mu.Unlock()
	if asleep {
		h.signalWake()
	}
}

// wakeIfSleeping wakes the loop if it is asleep.
func (h *Host) wakeIfSleeping() {
	h.mu.Lock()
	asleep := h.sleeping
	h.sleeping = false
	h.mu.Unlock()
	if asleep {
		h.signalWake()
	}
}

// signalWake never blocks, because one pending signal is enough to wake the loop.
func (h *Host) signalWake() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// Run runs the loop on the calling goroutine. It returns nil once stop is closed and all AtStop
// hooks are done, or else the reason passed to Fail.
func (h *Host) Run(stop <-chan struct{}) error {
	ended := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		select {
		case <-stop:
			h.Post(Call(h.beginStop), false)
		case <-ended:
		}
	})
	for h.step() {
	}
	close(ended)
	watcher.Wait()
	return h.finish()
}

// step waits for work and runs one step. It reports whether to continue.
func (h *Host) step() bool {
	completions, arrivals, ending := h.takeInputs()
	if ending {
		return false
	}
	now := time.Now()
	h.wall, h.stepStart = env.Timestamp(now.UnixMilli()), now
	h.loop.Step(h.instant(now), completions, arrivals)
	for _, flush := range h.flushes {
		flush()
	}
	clear(completions)
	clear(arrivals)
	h.spare = [2][]task.Input{completions[:0], arrivals[:0]}
	h.busy.Add(int64(time.Since(now)))
	return true
}

func (h *Host) instant(now time.Time) task.Instant { return task.Instant(now.Sub(h.start)) }

// takeInputs empties the inbox, sleeping until there is an input or a deadline.
func (h *Host) takeInputs() (completions, arrivals []task.Input, ending bool) {
	for {
		deadline := h.loop.NextDeadline()
		due := deadline != task.Never && deadline <= h.instant(time.Now())
		h.mu.Lock()
		if due || h.exiting || len(h.completions)+len(h.arrivals) > 0 {
			completions, arrivals = h.completions, h.arrivals
			h.completions, h.arrivals = h.spare[0], h.spare[1]
			ending = h.exiting
			h.mu.Unlock()
			return completions, arrivals, ending
		}
		h.sleeping = true
		h.mu.Unlock()
		h.sleeps++
		h.setAlarm(deadline)
		<-h.wake
	}
}

// setAlarm arms the timer for the deadline. An unchanged deadline is left alone, because most
// sleeps end with a post before it.
func (h *Host) setAlarm(deadline task.Instant) {
	if deadline == h.alarmDeadline {
		return
	}
	h.alarmDeadline = deadline
	if deadline == task.Never {
		h.alarm.Stop()
		return
	}
	h.alarm.Reset(deadline.Sub(h.instant(time.Now())))
}

// beginStop runs the AtStop hooks on the loop.
func (h *Host) beginStop() {
	h.pendingStops = len(h.stopHooks)
	if h.pendingStops == 0 {
		h.exit()
		return
	}
	for _, begin := range h.stopHooks {
		begin(sync.OnceFunc(func() { h.Post(Call(h.onStopHookDone), true) }))
	}
}

func (h *Host) onStopHookDone() {
	h.pendingStops--
	if h.pendingStops == 0 {
		h.exit()
	}
}

// finish runs the AtEnd hooks and then kills the loop (rule T3).
func (h *Host) finish() error {
	h.alarm.Stop()
	h.mu.Lock()
	h.finished = true
	h.mu.Unlock()
	h.jobs.Lock() // running jobs may use memory that the hooks unmap
	h.jobsEnded = true
	h.jobs.Unlock()
	for i := len(h.endHooks) - 1; i >= 0; i-- {
		h.endHooks[i]()
	}
	h.loop.Kill()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.completions, h.arrivals = nil, nil
	return h.reason
}
