//go:build mutants

package quorum_test

import (
	"testing"

	"barnabas/core/mutant"
)

func TestSlowDownloadFindsMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.DownloadIsSilence)
	if !losesLeaderDuringDownload(t) {
		t.Error("TestSlowSnapshotDownloadKeepsTheLeader does not detect download-is-silence")
	}
}
