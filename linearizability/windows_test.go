package linearizability

import (
	"bytes"
	"os"
	"testing"
	"time"
)

// Check finds every violation that LinearizeWindows finds. LinearizeWindows finds all violations except
// those that involve client positions, distant copies or the end of the log.
func TestCheckAgreesWithWindows(t *testing.T) {
	if os.Getenv("TEST_FULL") != "1" {
		t.Skip("runs only with TEST_FULL=1")
	}
	if testing.Short() {
		t.Skip("-short: thousands of histories that are cross-checked with Porcupine")
	}
	inWindows := []Anomaly{InconsistentOffsets, RealTimeOrder, ReadBeforeWrite, NonmonotonicSend, AbortedRead, Unwritten}
	illegal, missed := 0, 0
	for _, trial := range trials(t, 12_000) {
		report, err := Check(trial.history)
		if err != nil {
			t.Fatal(err)
		}
		windows, err := LinearizeWindows(trial.history, Windows{Size: 3, Timeout: porcupineTimeout})
		if err != nil {
			t.Fatal(err)
		}
		if windows.Has(LinearizabilityUnknown) {
			t.Fatalf("seed %d: Porcupine ran out of time", trial.seed)
		}
		must := false
		for _, a := range inWindows {
			must = must || report.Has(a)
		}
		found := windows.Has(NotLinearizable)
		if found && report.Clean() || must && !found {
			var text bytes.Buffer
			trial.history.WriteTo(&text)
			t.Fatalf("seed %d: windows are illegal: %v, and Check finds %v in\n%s", trial.seed, found, report.Findings, &text)
		}
		if found {
			illegal++
		} else if !report.Clean() {
			missed++
		}
	}
	t.Logf("%d illegal, %d found by Check alone", illegal, missed)
	if illegal < 2000 {
		t.Errorf("too few: %d illegal", illegal)
	}
}

func TestWindowsOfALongHistory(t *testing.T) {
	h := longHistory(20_000)
	report, err := LinearizeWindows(h, Windows{Timeout: time.Minute})
	if err != nil || !report.Clean() {
		t.Fatal(report, err)
	}
	// One delayed send must be detected, whichever window it is in.
	for at := range h.Operations {
		if o := &h.Operations[at]; at > 10_000 && o.Kind == Send && o.Outcome == OK {
			o.Call, o.Return = o.Call+100_000, o.Return+100_000
			break
		}
	}
	report, err = LinearizeWindows(h, Windows{Timeout: time.Minute})
	if err != nil || report.Counts[NotLinearizable] == 0 || report.Has(LinearizabilityUnknown) {
		t.Fatal(report, err)
	}
	if fast, err := Check(h); err != nil || fast.Clean() {
		t.Fatal(fast, err)
	}
}

func TestExhaustedSearchIsInconclusive(t *testing.T) {
	report, err := LinearizeWindows(longHistory(20_000), Windows{Size: 1 << 20, Timeout: 1})
	if err != nil || !report.Has(LinearizabilityUnknown) || report.Has(NotLinearizable) {
		t.Fatal(report, err)
	}
}

// The step budget gives the same verdict on every machine, and only decided windows are counted.
func TestStepBudget(t *testing.T) {
	h := longHistory(2_000)
	report, err := LinearizeWindows(h, Windows{})
	if c := report.Checked; err != nil || !report.Clean() || c.Batches == 0 || c.PorcupineBatches != c.Batches {
		t.Errorf("default budget: %+v, %v", report, err)
	}
	report, err = LinearizeWindows(h, Windows{Steps: 2})
	if err != nil || !report.Has(LinearizabilityUnknown) || report.Has(NotLinearizable) || report.Checked.PorcupineBatches != 0 {
		t.Errorf("two steps: %+v, %v", report, err)
	}
}
