package linearizability

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

func examineCounting(t *testing.T, text string) (report *Report, allocated uint64) {
	t.Helper()
	h, err := Read(strings.NewReader(header + "\n" + text))
	if err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if report, err = CheckAll(h, Windows{}); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	return report, after.TotalAlloc - before.TotalAlloc
}

// Porcupine's own cache takes one bit per pair of operations, which is little at these sizes.
func TestRegisterStatesShareTheirChanges(t *testing.T) {
	for _, sets := range []int{300, 3000} {
		var text strings.Builder
		text.WriteString("client 0 plain\ncreate 0 0 1 ok k=x\n")
		for i := 4; i <= 4*sets; i += 4 {
			fmt.Fprintf(&text, "set 0 %d %d ok k=%[1]d\nget 0 %[3]d %d ok k=%[1]d\n", i, i+1, i+2, i+3)
		}
		if report, allocated := examineCounting(t, text.String()); !report.Clean() || allocated > uint64(sets)*16<<10 {
			t.Errorf("%d sets: allocated %d bytes and found %v, want at most 16 KiB per set", sets, allocated, report.Findings)
		}
	}
}

func TestWindowWithTooManyRecordsIsUndecided(t *testing.T) {
	report, _ := examineCounting(t, fmt.Sprintf("partition 0 t-0\nclient 0 idempotent\nclient 1 consumer\n"+
		"send 0 0 1 2 ok 0.0+%d@0\npoll 1 0 3 4 ok from=0 0.0+%[1]d@0 final\n", windowRecordsMax+1))
	if report.Count(LinearizabilityUnknown) != 1 {
		t.Errorf("findings: got %v, want an undecided window", report.Findings)
	}
}

func TestErrorQuotesOnlyTheStartOfAWord(t *testing.T) {
	if _, err := Read(strings.NewReader(header + "\n" + strings.Repeat("x", 10_000))); err == nil || len(err.Error()) > 300 {
		t.Errorf("got %.400v, want a short error", err)
	}
}
