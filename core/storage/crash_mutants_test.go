//go:build mutants

package storage

import (
	"errors"
	"fmt"
	"testing"

	"barnabas/core/mutant"
	"barnabas/sim/simdisk"
	"barnabas/sim/simdisk/sweep"
)

// TestSmallModelsFindMutants checks that the crash scenarios detect each mutant.
func TestSmallModelsFindMutants(t *testing.T) {
	for name, id := range map[string]mutant.ID{
		"folder not synced": mutant.FolderNotSynced, "recovery not idempotent": mutant.RecoveryNotIdempotent,
		"redo after retention": mutant.RedoAfterRetention, "truncate keeps synced": mutant.TruncateKeepsSynced,
		"unsynced trusted": mutant.UnsyncedTrusted, "producers forgotten": mutant.ProducersForgotten,
		"dropped log redone": mutant.DroppedLogRedone,
	} {
		t.Run(name, func(t *testing.T) {
			mutant.Switch(id)
			defer mutant.Switch(mutant.None)
			for _, w := range crashScenarios {
				x := explore(w, simdisk.PosixMin, 0, 48)
				if err := errors.Join(x.violations...); err != nil {
					t.Logf("%.400v", err)
					return
				}
			}
			t.Error("the mutant was not detected")
		})
	}
}

func TestDeferredScenariosFindMutants(t *testing.T) {
	mutant.Switch(mutant.DeferredWritesTrusted)
	defer mutant.Switch(mutant.None)
	w := crashScenarios[1]
	w.before = withDeferredSyncs(w.before)
	if x := explore(w, simdisk.PosixMin, 0, 8); len(x.violations) == 0 {
		t.Error("the mutant was not detected")
	}
}

// errorRecorder records that a check has failed, without failing the test.
type errorRecorder struct {
	testing.TB
	failed bool
}

func (e *errorRecorder) Error(args ...any) { e.Errorf("%v", args) }

func (e *errorRecorder) Errorf(format string, args ...any) {
	e.Logf("%.300s", fmt.Sprintf(format, args...))
	e.failed = true
}

func TestRecoveryMutantsAreFound(t *testing.T) {
	for id, check := range map[mutant.ID]func(*errorRecorder){
		mutant.IndexPrefixKept: func(e *errorRecorder) {
			r, l, bytesRead := restartedWithIndexPrefix(4, truncateAndRefill)
			defer r.kernel.End()
			checkIndex(e, r, l, bytesRead)
		},
		mutant.ReleasedBlockRewritten: func(e *errorRecorder) {
			if x := explore(releasedBlockScenario, simdisk.Adversarial, 0, 16); len(x.violations) > 0 {
				e.Error(x.violations[0])
			}
		},
		mutant.WorkerSkipsChecksums: func(e *errorRecorder) {
			r, _, _ := crashedWithLargeSegment(t)
			checkActiveSegmentIsVerified(e, r)
		},
	} {
		mutant.Switch(id)
		e := &errorRecorder{TB: t}
		check(e)
		if mutant.Switch(mutant.None); !e.failed {
			t.Errorf("mutant %d was not detected", id)
		}
	}
}

// TestTheSweepFindsMutants checks that the fault sweep detects the mutants that retry a failed
// sync.
func TestTheSweepFindsMutants(t *testing.T) {
	for name, id := range map[string]mutant.ID{"sync error ignored": mutant.SyncErrorIgnored, "sync retried": mutant.SyncRetried} {
		t.Run(name, func(t *testing.T) {
			mutant.Switch(id)
			defer mutant.Switch(mutant.None)
			isSync := func(s simdisk.Site) bool { return simdisk.Kinds.Has(simdisk.Syncs, s.Kind) }
			options := sweep.Options{PerClass: 3, Keep: isSync, Outcomes: sweep.Failing, FailuresMax: 1}
			report, err := sweep.Over(options, sweptPrograms[0].run)
			if err != nil || len(report.Failures) == 0 {
				t.Errorf("%d failures in %d tries, %v", len(report.Failures), report.Tries, err)
				return
			}
			t.Logf("%v: %.300v", report.Failures[0].Try, report.Failures[0].Err)
		})
	}
}

func TestCrashScenarioFindsBootstrapInTwoEntries(t *testing.T) {
	mutant.Switch(mutant.BootstrapInTwoEntries)
	defer mutant.Switch(mutant.None)
	if x := explore(tieredCrashScenarios[2], simdisk.PosixMin, 0, 2); len(x.violations) == 0 {
		t.Error("the mutant was not detected")
	}
}
