//go:build mutants

package group

import (
	"testing"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

func TestAMovedTaskFindsMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.TaskMovesWithinProcess)
	if !sharesStateDir(t) {
		t.Error("TestACopyIsClosedBeforeItsTaskMovesThere misses that a thread gets a task whose standby another thread still owns")
	}
	mutant.Switch(mutant.FormerOwnerCommits)
	if _, revoked := commitWithOldEpoch(t); revoked != protocol.ErrNone {
		t.Errorf("TestAThreadCommitsOnlyForItsTasks misses that a thread commits for another thread's task: %v", revoked)
	}
	mutant.Switch(mutant.EndpointsCountedAnew)
	if first, next := endpointEpochsAcrossFailover(t); first != next {
		t.Error("TestEndpointsAreNewWithANewCoordinator misses that each coordinator counts from 0")
	}
}
