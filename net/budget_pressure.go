package net

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"barnabas/core/event"
)

// errStalled closes a connection whose stalled partial frame held memory that others needed.
var errStalled = errors.New("a partial request stalled while others waited for its memory")

// readProgress is a connection's state at the last memory pressure check.
type readProgress struct {
	inFrame bool  // a frame was partial
	bytes   int64 // total received
	frames  int64 // total received
	stalls  int   // consecutive checks with little progress
}

// relievePressure frees memory for waiting readers. It notifies the handlers of connections whose
// frames the loop holds, and closes as many stalled connections as necessary, largest first. Every
// waiter calls it, but it runs at most twice per StalledTimeout.
func (n *Network) relievePressure() {
	wanted := n.budget.wantedBytes()
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	if now.Sub(n.lastPressureCheck) < n.budget.pressureInterval*9/10 {
		return
	}
	n.lastPressureCheck = now
	var stalled []*conn
	for c := range n.conns {
		if c.reader.inFlight.bytes.Load() > smallFrameBytes || c.reader.holdsOverdraft.Load() {
			n.host.Post((*pressureEvent)(c), false)
		}
		if c.isStalled() {
			stalled = append(stalled, c)
		}
	}
	slices.SortFunc(stalled, func(a, b *conn) int {
		return cmp.Or(cmp.Compare(b.reader.partialBytes.Load(), a.reader.partialBytes.Load()), cmp.Compare(a.id, b.id))
	})
	for _, c := range stalled {
		held := c.reader.partialBytes.Load()
		if wanted <= 0 {
			break
		}
		wanted -= held
		c.fail(errStalled)
		event.NetworkConnectionStalled.Logf(n.stallLog.sink(n),
			"closing a connection from %s: %v (%d bytes)", c.remote, errStalled, held)
	}
}

// isStalled samples the connection's progress, and reports whether its partial frame has stalled
// for two checks.
func (c *conn) isStalled() bool {
	r, last := &c.reader, c.progress
	now := readProgress{inFrame: r.partialBytes.Load() > 0, bytes: r.totalBytes.Load(), frames: r.totalFrames.Load()}
	isSame := now.inFrame && last.inFrame && now.frames == last.frames
	if isSame && now.bytes-last.bytes < minBytesPerSecond && !r.account.isWaiting.Load() {
		now.stalls = last.stalls + 1
	}
	c.progress = now
	return now.stalls > 1
}

// pressureEvent is the input that calls a connection's OnMemoryPressure.
type pressureEvent conn

func (h *pressureEvent) Happen() {
	if !h.closing && !h.dead {
		h.handler.OnMemoryPressure()
	}
}
