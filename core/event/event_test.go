package event

import (
	"slices"
	"testing"
)

func TestFilterAppliesTheLevelOfEachComponent(t *testing.T) {
	var got []string
	levels := NewLevels(nil)
	f := &Filter{levels, Func(func(line string) { got = append(got, line) })}
	check := func(want ...string) {
		t.Helper()
		got = nil
		APIRequest.Logf(f, "api debug")
		ReplicaRoleChanged.Logf(f, "replica debug")
		ReplicaRepaired.Logf(f, "replica info")
		ReplicaDataLoss.Logf(f, "replica error")
		if ProcessStopped.Logf(f, "process"); !slices.Equal(got, append(want, "process")) {
			t.Errorf("lines: got %q, want %q and process", got, want)
		}
	}
	check("replica info", "replica error")
	levels.Set("api", Debug)
	check("api debug", "replica info", "replica error")
	levels.Set(Root, Error)
	check("api debug", "replica error")
	levels.Unset("api")
	check("replica error")
	levels.Set(Root, Trace)
	levels.Set("replica", Fatal)
	check("api debug")
}

func TestFuncReceivesNoDebugLines(t *testing.T) {
	got := Texts(func(log Logger) {
		APIRequest.Logf(log, "debug")
		ReplicaRepaired.Logf(log, "%s: %d", "t-0", 1)
		ReplicaRepaired.Logf(nil, "discarded")
	})
	if !slices.Equal(got, []string{"t-0: 1"}) {
		t.Errorf("lines: got %q", got)
	}
}

func TestDisabledDebugEventDoesNotAllocate(t *testing.T) {
	var log Logger = &Filter{Levels: NewLevels(nil)}
	if n := testing.AllocsPerRun(10, func() { _ = APIRequest.Enabled(log) }); n != 0 {
		t.Errorf("allocations: got %v, want 0", n)
	}
}

func TestBatchCountsTheOmittedLines(t *testing.T) {
	got := Texts(func(to Logger) {
		log := NewBatch(to)
		for range maxBatchLines + 7 {
			ControllerACLAdded.Logf(log, "added")
		}
		log.End()
	})
	if len(got) != maxBatchLines+1 || got[maxBatchLines] != "… and 7 more changes in the same batch" {
		t.Errorf("lines: got %q", got)
	}
}
