// Package host drives a task.Loop in production.
//
// Connections, files and signals post inputs to the host's inbox. A step takes the whole inbox, so
// inputs that accumulate while the loop is busy share one journal commit and one socket write. A
// step receives the same things here as in the simulator (rule T1): two lists of inputs and one
// timestamp.
//
//	Post → inbox → Loop.Step → flush hooks → deferred functions
//
// One goroutine at a time holds the loop. Waking a thread costs more than most steps, so a goroutine
// that has inputs may run the step itself (Drive). Run's goroutine runs the others, and sleeps until
// a post or the next deadline. Work that needs no broker state, such as socket writes, is deferred
// until the step has released the loop.
//
// The package does no I/O itself. Packages net and disk do, and post the results.
package host

import (
	"crypto/rand"
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
)

// Options configure a Host. The zero value is valid.
type Options struct {
	// Log receives the broker's log lines. It is called on the loop and must not block for long.
	// Nil discards them.
	Log event.Logger
}

// Host runs one loop. Create one with New.
type Host struct {
	loop      *task.Loop
	log       event.Logger
	start     time.Time
	wall      env.Timestamp // wall clock time of the current step
	stepStart time.Time
	stepHooks []func() // run before each step
	flushes   []func() // run after each step
	deferred  []func() // of the current step
	stopHooks []func(done func())
	panicHook func()
	endHooks  []func()
	busy      atomic.Int64 // nanoseconds spent in steps and their flush hooks

	jobs      sync.RWMutex // read-locked while a job of env.Workers runs
	jobsEnded bool         // no further job may start

	mu          sync.Mutex
	completions []task.Input
	arrivals    []task.Input
	isHeld      bool         // a goroutine is running a step, or Run has not begun
	deadline    task.Instant // of the loop, while it is not held
	finished    bool         // posts are dropped
	exiting     bool         // no further step starts
	reason      error

	alarm         *time.Timer // wakes Run's goroutine at alarmDeadline
	alarmDeadline task.Instant

	steps sync.WaitGroup // steps in progress, including their deferred functions
	wake  chan struct{}  // wakes Run's goroutine

	spare        [2][]task.Input // the previous step's input slices, for reuse
	pendingStops int
	sleeps       int // number of times Run's goroutine has slept, for tests
}

// maxIdleTasks is the size of the task pool, which matches the tasks that a checkpoint starts at
// once.
const maxIdleTasks = 32

// New returns a host at instant zero. Nothing runs before Run.
func New(options Options) *Host {
	h := &Host{
		loop: task.NewLoop(0, nil), log: options.Log, start: time.Now(),
		wake: make(chan struct{}, 1), alarmDeadline: task.Never, isHeld: true,
	}
	h.wall, h.stepStart = env.Timestamp(h.start.UnixMilli()), h.start
	h.alarm = time.AfterFunc(time.Hour, h.signalWake)
	h.alarm.Stop()
	h.loop.KeepTasks(maxIdleTasks)
	return h
}

// Loop returns the loop the host runs.
func (h *Host) Loop() *task.Loop { return h.loop }

// BusyTime returns the total time that the loop has spent working rather than waiting. It may be
// called from any goroutine.
func (h *Host) BusyTime() time.Duration { return time.Duration(h.busy.Load()) }

// Env returns the environment for a broker on this host, with a fresh random seed (rule T5).
func (h *Host) Env(disk env.Disk, network env.Network) env.Env {
	var seed [16]byte
	secrets{}.Fill(seed[:])
	return env.Env{
		Loop: h.loop, Clock: clock{h}, Disk: disk, Network: network, Work: newWorkerPool(h),
		Random:  env.NewRandom(binary.NativeEndian.Uint64(seed[:8]), binary.NativeEndian.Uint64(seed[8:])),
		Secrets: secrets{}, Probe: env.NoProbe{}, Log: h.log, Fail: h.Fail,
		Elapsed: func() time.Duration { return time.Since(h.stepStart) },
	}
}

// BeforeStep registers hook to run on the loop before every step takes its inputs. It may block, which
// pauses the loop. Call it before Run.
func (h *Host) BeforeStep(hook func()) { h.stepHooks = append(h.stepHooks, hook) }

// AfterStep registers flush to run on the loop after every step, in registration order. Call it
// before Run.
func (h *Host) AfterStep(flush func()) { h.flushes = append(h.flushes, flush) }

// AtStop registers begin to run on the loop when a stop is requested. The host keeps running until
// every begin has called its done, once and from any goroutine. Call it before Run.
func (h *Host) AtStop(begin func(done func())) { h.stopHooks = append(h.stopHooks, begin) }

// AtPanic sets a function, or nil, to call when a step panics. The panic then continues. Steps run on
// several goroutines, so the caller of Run cannot defer that call.
func (h *Host) AtPanic(f func()) { h.panicHook = f }

// AtEnd registers f to run after the last step, in reverse order. f must release its component's
// resources and leave it without further effects. Call it before Run.
func (h *Host) AtEnd(f func()) { h.endHooks = append(h.endHooks, f) }

// Fail makes Run return the reason after the current step. It may be called from any goroutine, and
// the first reason wins.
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
	h.signalWake()
}

type clock struct{ h *Host }

func (c clock) Wall() env.Timestamp { return c.h.wall }

// secrets reads from crypto/rand, which ends the process rather than fail.
type secrets struct{}

func (secrets) Fill(p []byte) { _, _ = rand.Read(p) }
