package ops

import (
	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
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

// CleanupHold names the fact that suspends cleanup after a recovery.
const CleanupHold = "recovery.hold.cleanup"

// ConfirmRecovery does what barnabas cluster confirm-recovery does.
func ConfirmRecovery(r *scenario.Run) {
	r.Step("confirm the recovery")
	release := protocoltest.IncrementalAlterConfigs(config.ResourceBroker, "", CleanupHold, "")
	release.Resources[0].Configs[0].ConfigOperation = 1 // delete
	r.Expect(scenario.CallController[*protocol.IncrementalAlterConfigsResponse](r, release, scenario.Latest))
}
