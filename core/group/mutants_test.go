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
		t.Error("TestACopyIsClosedBeforeItsTaskMovesThere does not notice that a thread gets a task whose copy another one still has")
	}
	mutant.Switch(mutant.FormerOwnerCommits)
	if _, revoked := commitWithOldEpoch(t); revoked != protocol.ErrNone {
		t.Errorf("TestAThreadCommitsOnlyForItsTasks does not notice that a thread commits for the task of another one: %v", revoked)
	}
	mutant.Switch(mutant.EndpointsCountedAnew)
	if first, next := endpointEpochsAcrossFailover(t); first != next {
		t.Error("TestEndpointsAreNewWithANewCoordinator does not notice that each coordinator counts from 0")
	}
}
