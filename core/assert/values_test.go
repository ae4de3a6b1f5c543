package assert

import (
	"testing"

	"barnabas/core/mutant"
)

// failureOf returns the text of the assertion that f fails, or "".
func failureOf(f func()) (text string) {
	defer func() {
		if cause := recover(); cause != nil {
			text = cause.(Failure).Text
		}
	}()
	f()
	return ""
}

func TestFailedAssertionsReportTheirValues(t *testing.T) {
	for want, f := range map[string]func(){
		"t-0: x: got 1, want 2":          func() { Equal(1, 2, "t-0", "x") },
		"t-0: x: got 1, want at least 2": func() { AtLeast(1, 2, "t-0", "x") },
		"t-0: x: got 3, want at most 2":  func() { AtMost(3, 2, "t-0", "x") },
		"offset 7":                       func() { Failf("offset %d", 7) },
	} {
		if got := failureOf(f); got != want {
			t.Errorf("failure: got %q, want %q", got, want)
		}
	}
}

func TestPassingAssertionsDoNotAllocate(t *testing.T) {
	offset, name := int64(1<<40), t.Name()
	allocations := testing.AllocsPerRun(10, func() {
		offset++
		Equal(name, t.Name(), name, "x")
		AtLeast(offset, offset, name, "x")
		AtMost(offset, offset, name, "x")
	})
	if allocations != 0 {
		t.Errorf("allocations: got %v, want 0", allocations)
	}
}

func TestMutantsTurnOffAssertionsWithValues(t *testing.T) {
	mutant.Switch(mutant.AckBeforeSync)
	defer mutant.Switch(mutant.None)
	if fired := failureOf(func() { Equal(1, 2, "t-0", "x") }) != ""; fired == mutant.Available {
		t.Errorf("assertion fired: %v, with mutants compiled in: %v", fired, mutant.Available)
	}
	if failureOf(func() { That(false, "x") }) == "" {
		t.Error("That did not fire")
	}
}
