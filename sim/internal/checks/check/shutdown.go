package check

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
)

// CheckShutdownTimeout is called if a clean shutdown has not ended, before the process is killed.
func (c *Checkers) CheckShutdownTimeout(b *view.Broker, began task.Instant) {
	if !c.IsExcused(excuse.ShutdownTimeout, protocol.ErrNone, began, b.ID) {
		c.reportInternalf("ShutdownFailed", "broker %d has not shut down after %v, and no fault has delayed it",
			b.ID, c.Now().Sub(began).Round(time.Second))
	}
}

// CheckShutdown is called with the result of a clean shutdown.
func (c *Checkers) CheckShutdown(b *view.Broker, began task.Instant, err error) {
	c.examine(excuse.ShutdownError, began, b.ID)
	if err != nil && !c.IsExcused(excuse.ShutdownError, protocol.ErrNone, began, b.ID) {
		c.reportInternalf("ShutdownFailed", "the shutdown of broker %d has failed on a working disk: %v", b.ID, err)
	}
}
