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

// pressed is how a connection fares while others wait for memory.
type pressed struct {
	began  bool  // a frame, by the last look
	came   int64 // bytes by then
	whole  int64 // frames by then
	stalls int   // looks at which little had come since the one before
}

// relieve makes room for frames that wait for memory: it hurries connections whose frames the loop holds, and gives up those whose
// unfinished frames do not come on, as many as it takes, those first that hold most. It is called by each one that waits, and looks twice
// in StalledTimeout.
func (n *Network) relieve() {
	wanted := n.budget.wanted()
	n.mu.Lock()
	defer n.mu.Unlock()
	now := time.Now()
	if now.Sub(n.relieved) < n.budget.every*9/10 {
		return
	}
	n.relieved = now
	var stalled []*conn
	for c := range n.conns {
		if c.reader.room.bytes.Load() > smallBytes || c.reader.exceeds.Load() {
			n.host.Post((*hurried)(c), false)
		}
		if c.isStalled() {
			stalled = append(stalled, c)
		}
	}
	slices.SortFunc(stalled, func(a, b *conn) int {
		return cmp.Or(cmp.Compare(b.reader.partial.Load(), a.reader.partial.Load()), cmp.Compare(a.id, b.id))
	})
	for _, c := range stalled {
		held := c.reader.partial.Load()
		if wanted <= 0 {
			break
		}
		wanted -= held
		c.fail(errStalled)
		n.stalled.say(n, fmt.Sprintf("closing a connection of %s: %v (%d bytes)", c.remote, errStalled, held))
	}
}

// isStalled looks at a connection, and says whether its unfinished frame has stood still for two looks.
func (c *conn) isStalled() bool {
	r, last := &c.reader, c.pressed
	now := pressed{began: r.partial.Load() > 0, came: r.came.Load(), whole: r.whole.Load()}
	isSame := now.began && last.began && now.whole == last.whole
	if isSame && now.came-last.came < slowestBytes && !r.account.waits.Load() {
		now.stalls = last.stalls + 1
	}
	c.pressed = now
	return now.stalls > 1
}

// hurried is a connection as the input that has its handler hurry.
type hurried conn

func (h *hurried) Happen() {
	if handler, ok := h.handler.(env.Hurried); ok && !h.closing && !h.dead {
		handler.OnHurry()
	}
}
