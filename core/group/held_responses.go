package group

import (
	"time"

	"barnabas/core/task"
)

// heldResponses tracks the responses to a classic-protocol member that wait for a commit. The
// member's next request queues behind them, and its session can be shorter than a commit.
type heldResponses struct {
	count      int
	lastSentAt task.Instant
}

// add records that the current decision responds to the member, with or without an error.
func (h *heldResponses) add(host Host) {
	h.count++
	host.Respond(func(error) {
		h.count--
		h.lastSentAt = host.Now()
	})
}

// sessionLeft returns how long the responses still keep a session alive: until the last one has
// been sent, and for the session timeout after that.
func (h *heldResponses) sessionLeft(now task.Instant, timeout time.Duration) time.Duration {
	if h.count > 0 {
		return timeout
	}
	return h.lastSentAt.Add(timeout).Sub(now)
}
