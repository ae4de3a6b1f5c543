package cli

import (
	"strings"
	"testing"
	"time"
)

// TestMeter checks that progress appears only on a terminal.
func TestMeter(t *testing.T) {
	for _, shows := range []bool{true, false} {
		var stderr strings.Builder
		p := &Program{showProgress: shows, Stderr: &stderr}
		m := p.NewProgress("records")
		m.Count(256)
		if stderr.String() != "" {
			t.Errorf("short work shows its progress: %q", stderr.String())
		}
		m.nextUpdate = time.Time{}
		m.Count(512)
		m.Clear()
		got := stderr.String()
		if shows != strings.HasPrefix(got, "\r512 records, ") || shows != strings.HasSuffix(got, " \r") || !shows && got != "" {
			t.Errorf("terminal %t: %q", shows, got)
		}
	}
}
