package simdisk

import (
	"testing"

	"barnabas/core/task"
)

// Whichever of a file's sync and SyncAll meets a failure, the other one reports it too.
func TestNoSyncHidesALostWriteFromAnother(t *testing.T) {
	for _, failing := range []Kind{OpSync, OpSyncAll} {
		r, f := newMachineWithFile(t, 1, PosixMin, 1)
		r.machine.Inject(Rule{Kinds: Of(failing), Times: 1, Effect: FailPartly})
		first, second := f.Sync, r.disk.SyncAll
		if failing == OpSyncAll {
			first, second = second, first
		}
		r.run(func(s *task.Task) {
			if errOf(f.WriteAt([]byte("xyz"), 1))(s) != nil || errOf(first())(s) == nil || errOf(second())(s) == nil {
				t.Errorf("a failed %v was not reported by both syncs", failing)
			}
		})
	}
}
