package ops

import (
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// AwaitRestore runs RebuildQuorum or RestoreController of scenario.Tools, and waits until it has succeeded.
func AwaitRestore(r *scenario.Run, id int32, backup simdisk.Snapshot, restore func(int32, simdisk.Snapshot, func(error))) {
	pending := "the restore has not finished"
	restore(id, backup, func(err error) {
		pending = ""
		if err != nil {
			pending = "the restore has failed: " + err.Error()
		}
	})
	r.Within(scenario.RecoveryTimeout, func() string { return pending })
}
