package client

import (
	"testing"
	"time"
)

// TestBeginAtATime parses a relative time with and without the leading @.
func TestBeginAtATime(t *testing.T) {
	for _, word := range []string{"-1h", "@-1h"} {
		before := time.Now().Add(-time.Hour).UnixMilli()
		got, err := ParsePosition(word)
		if after := time.Now().Add(-time.Hour).UnixMilli(); err != nil || got.Kind != AtTime || got.Value < before || got.Value > after {
			t.Errorf("%s: %v, %v", word, got, err)
		}
	}
	if got, err := ParsePosition("-10"); err != nil || got != (Position{BeforeEnd, 10}) {
		t.Errorf("-10: %v, %v", got, err)
	}
}
