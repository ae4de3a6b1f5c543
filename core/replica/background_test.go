package replica

import (
	"testing"
	"time"

	"barnabas/core/task"
)

// A closing data directory accepts no writes.
func TestBackgroundTaskVisitsNoPartitionAfterStop(t *testing.T) {
	machine, p := newFollower(t)
	m, visits := p.manager, 0
	machine.Do(func() {
		m.env.Loop.Go("visit", func(t *task.Task) {
			m.forEachPartition(t, func(*Partition) { visits++ })
			m.Stop()
			m.forEachPartition(t, func(*Partition) { visits++ })
		})
	})
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	if visits != 1 {
		t.Errorf("visits: got %d, want 1", visits)
	}
}
