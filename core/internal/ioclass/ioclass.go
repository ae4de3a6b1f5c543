// Package ioclass names the purposes of disk I/O, by which a data directory's scheduler shares the
// device (rule A12). An operation has the class of the task or callback that starts it.
package ioclass

import (
	"time"

	"barnabas/core/task"
)

// Class is the purpose of a disk operation.
type Class uint8

// The classes. All but Commit are background classes.
const (
	// Commit is what an acknowledgement, a vote, a coordinator's load or the start waits for. It is the
	// class of a new task, so code that declares no class is never delayed.
	Commit        Class = iota
	Preallocation       // zero-filling journal segments
	Writeback           // copying batches from the journal to segment files
	Checkpoint          // syncing segment files; checkpoints and metadata snapshots
	Follower            // reads for other replicas
	Consumer
	Compaction
	Repair // also comparing logs and setting records aside
	Upload // reads for tiered storage
	Scrub
	CatchUp // the large appends of replicas that are outside the ISR and far behind

	NumClasses
)

const urgentFlag Class = 1 << 7

// UrgentIf marks the class as urgent if acknowledgements have come to wait for its work. An urgent
// operation starts at once, as a commit does, but is counted under its own class.
func (c Class) UrgentIf(isAwaited bool) Class {
	if isAwaited {
		return c | urgentFlag
	}
	return c
}

// IsUrgent reports whether operations of the class start without waiting.
func (c Class) IsUrgent() bool { return c == Commit || c&urgentFlag != 0 }

// Base returns the class without the mark of UrgentIf.
func (c Class) Base() Class { return c &^ urgentFlag }

// String returns the class's label in metrics.
func (c Class) String() string {
	return [NumClasses]string{
		"commit", "preallocation", "writeback", "checkpoint", "follower", "consumer", "compaction", "repair", "upload",
		"scrub", "catch-up",
	}[c.Base()]
}

// Of returns the class of the running task or callback.
func Of(loop *task.Loop) Class { return Class(*loop.Tag()) }

// Scope restores the class that Enter has replaced.
type Scope struct {
	tag      *uint8
	previous uint8
}

// Enter sets the class of the running task or callback. A callback must call Leave before it returns.
func Enter(loop *task.Loop, c Class) Scope {
	s := Scope{loop.Tag(), *loop.Tag()}
	*s.tag = uint8(c)
	return s
}

// Leave ends the scope.
func (s Scope) Leave() { *s.tag = s.previous }

// Go starts a task with the class.
func Go(loop *task.Loop, c Class, name string, body func(*task.Task)) {
	loop.Go(name, func(t *task.Task) {
		Enter(loop, c)
		body(t)
	})
}

// Counts describes a device's use since its data directory was opened.
type Counts struct {
	ByClass        []ClassCounts
	BytesPerSecond int64 // the scheduler's estimate of the bandwidth
}

// ClassCounts describes the completed operations of one class.
type ClassCounts struct {
	Class      Class
	Operations int64
	Bytes      int64         // written, and read from the device
	Waited     time.Duration // the total time from a request until its last piece was started
}
