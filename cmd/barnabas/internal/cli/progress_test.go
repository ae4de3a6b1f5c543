package main

import (
	"strings"
	"testing"
	"time"
)

// TestMeter shows progress on a terminal, and nothing elsewhere.
func TestMeter(t *testing.T) {
	for _, shows := range []bool{true, false} {
		var stderr strings.Builder
		p := &program{shows: shows, stderr: &stderr}
		m := p.newMeter("records")
		m.count(256)
		if stderr.String() != "" {
			t.Errorf("short work shows its progress: %q", stderr.String())
		}
		m.next = time.Time{}
		m.count(512)
		m.end()
		got := stderr.String()
		if shows != strings.HasPrefix(got, "\r512 records, ") || shows != strings.HasSuffix(got, " \r") || !shows && got != "" {
			t.Errorf("terminal %t: %q", shows, got)
		}
	}
}
