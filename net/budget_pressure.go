package net

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
)

// errStalled ends a connection whose unfinished frame held what others waited for.
var errStalled = errors.New("a part of a request came and no more, and others waited for its memory")

// readProgress is how a connection fares while others wait for memory.
type readProgress struct {
	inFrame bool  // a frame, by the last look
	bytes   int64 // bytes by then
	frames  int64 // frames by then
	stalls  int   // looks at which little had come since the one before
}

// relievePressure makes room for frames that wait for memory: it hurries connections whose frames the loop holds, and gives up those whose
// unfinished frames do not come on, as many as it takes, those first that hold most. It is called by each one that waits, and looks twice
// in StalledTimeout.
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
		n.stallLog.log(n, fmt.Sprintf("closing a connection of %s: %v (%d bytes)", c.remote, errStalled, held))
	}
}

// isStalled looks at a connection, and says whether its unfinished frame has stood still for two looks.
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

// pressureEvent is a connection as the input that has its handler hurry.
type pressureEvent conn

func (h *pressureEvent) Happen() {
	if handler, ok := h.handler.(env.PressureHandler); ok && !h.closing && !h.dead {
		handler.OnMemoryPressure()
	}
}
