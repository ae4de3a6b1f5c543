package envtest

import (
	"barnabas/core/task"
)

// This file keeps former exported names compiling.

// Deprecated: Use Run.
func (c *DiskCrash) Tell(s *task.Task, w *DiskHarness) error { return c.Run(s, w) }

// Deprecated: Use DiskHarness.
type DiskWorld = DiskHarness

// Deprecated: Use NetworkHarness.
type NetworkWorld = NetworkHarness
