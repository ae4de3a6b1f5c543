// Package research gives a program with its own simulator extensions the commands of "barnabas
// sim". docs/RESEARCH.md is the guide, and the directory majority is a complete program.
//
// Runs with a variant omit the invariants that assume the standard protocol:
//
//   - Every ISR member has all committed records: InSyncHasCommitted, LeaderHasCommitted,
//     AckedOnDisk.
//   - No replica truncates committed records: DurableRecordsRecovered, HighWatermarkMonotone.
//   - Commits need min.insync.replicas members: CommitBelowMinISR.
//   - Only faults and lag shrink the ISR: UnjustifiedISROrLeaderChange.
//   - Every step follows the model: IllegalReplicationStep, ISRNotLinearizable.
package research

import (
	"os"

	"barnabas/cmd/barnabas/internal/simulate"
	"barnabas/sim"
)

// Main runs the command in os.Args, which is run, replay, shrink, campaign, report or help, and
// exits the process. Campaigns start the program again as a worker, so it must call Main with the
// same extensions every time, and print nothing to stdout before.
func Main(extensions sim.Extensions) {
	os.Exit(simulate.NewResearchProgram(extensions).Run(os.Args[1:]))
}
