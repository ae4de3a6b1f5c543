// Package host is the real world's loop: it feeds a task.Loop what happened outside, and nothing else runs it.
//
// Everything outside the broker (connections, files, signals) posts inputs to the host's inbox. The loop goroutine
// takes the whole inbox as one step, so what piles up while it works costs one step and one wake-up, and one commit or
// one write covers all of it. A step therefore sees the same things here as in the simulator (rule T1): two lists of
// inputs and one `now`.
//
//	posts → inbox → Loop.Step → flushes (what the step sent leaves)
//
// The loop never polls: with nothing to do it sleeps until a post or the loop's next deadline. The goroutine is not
// locked to a thread, since waking a locked one costs 18 µs and more.
//
// What it does not do: it opens no file and no connection; packages net and disk post to it.
package host

import (
	"crypto/rand"
	"encoding/binary"
	"sync"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Options are what a host may be given. The zero value works.
type Options struct {
	// Log receives the broker's lines for its operator. It is called on the loop and must not block for long. Nil drops
	// them.
	Log func(line string)
}

// Host runs one loop. Make one with New.
type Host struct {
	loop      *task.Loop
	log       func(string)
	start     time.Time
	wall      env.Timestamp // of the present step
	stepStart time.Time     // when it began
	flushes   []func()      // what leaves after a step
	stopHooks []func(done func())
	endHooks  []func()

	mu          sync.Mutex
	completions []task.Input
	arrivals    []task.Input
	sleeping    bool
	finished    bool // nothing is taken any more
	exiting     bool // the loop goes on no further than the present step
	reason      error

	wake chan struct{} // a token when a post found the loop sleeping

	alarm         *time.Timer // wakes the loop at alarmDeadline
	alarmDeadline task.Instant
	spare         [2][]task.Input // emptied lists of the step before
	pendingStops  int
	sleeps        int // how often the loop went to sleep; tests look at it
}

// maxIdleTasks is how many tasks that have ended wait for other stories: what a checkpoint starts at once.
const maxIdleTasks = 32

// New returns a host at instant zero. Nothing runs before Run.
func New(options Options) *Host {
	h := &Host{
		loop: task.NewLoop(0, nil), log: options.Log, start: time.Now(),
		wake: make(chan struct{}, 1), alarmDeadline: task.Never,
	}
	h.wall, h.stepStart = env.Timestamp(h.start.UnixMilli()), h.start
	h.alarm = time.AfterFunc(time.Hour, h.wakeIfSleeping)
	h.alarm.Stop()
	h.loop.KeepTasks(maxIdleTasks)
	return h
}

// Loop returns the loop the host runs.
func (h *Host) Loop() *task.Loop { return h.loop }

// Env returns the world of the broker that runs on the host. The seed of its randomness is fresh (rule T5).
func (h *Host) Env(disk env.Disk, network env.Network) env.Env {
	var seed [16]byte
	secrets{}.Fill(seed[:])
	return env.Env{
		Loop: h.loop, Clock: clock{h}, Disk: disk, Network: network, Work: newWorkerPool(h),
		Random:  env.NewRandom(binary.NativeEndian.Uint64(seed[:8]), binary.NativeEndian.Uint64(seed[8:])),
		Secrets: secrets{}, Probe: env.NoProbe{}, Talk: logger{h},
		Elapsed: func() time.Duration { return time.Since(h.stepStart) },
	}
}

// AfterStep has flush called on the loop after every step, in the order of registration: the place where effects leave.
// Call before Run.
func (h *Host) AfterStep(flush func()) { h.flushes = append(h.flushes, flush) }

// AtStop has begin called on the loop when a stop was asked for. The host goes on until every begin's done was called;
// done may be called from any goroutine, once. Call before Run.
func (h *Host) AtStop(begin func(done func())) { h.stopHooks = append(h.stopHooks, begin) }

// AtEnd has f called after the last step, newest first: the place where the world's parts give up what they hold. They
// must be inert afterwards. Call before Run.
func (h *Host) AtEnd(f func()) { h.endHooks = append(h.endHooks, f) }

// Fail ends the host after the present step, with the reason as Run's error. It may be called from any goroutine; the
// first reason counts.
func (h *Host) Fail(reason error) {
	h.mu.Lock()
	if h.reason == nil {
		h.reason = reason
	}
	h.mu.Unlock()
	h.exit()
}

func (h *Host) exit() {
	h.mu.Lock()
	h.exiting = true
	h.mu.Unlock()
	h.wakeIfSleeping()
}

type clock struct{ h *Host }

func (c clock) Wall() env.Timestamp { return c.h.wall }

// secrets come from the kernel, which can't fail to give them: crypto/rand ends the process instead.
type secrets struct{}

func (secrets) Fill(p []byte) { _, _ = rand.Read(p) }

type logger struct{ h *Host }

func (t logger) Say(line string) {
	if t.h.log != nil {
		t.h.log(line)
	}
}

func (t logger) Fail(reason error) { t.h.Fail(reason) }
