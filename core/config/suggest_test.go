package config

import (
	"strings"
	"testing"
)

// The cost of a suggestion must not grow with the length of a name that a client sends.
func TestNearestComparesOnlyAPrefix(t *testing.T) {
	prefix := strings.Repeat("x", maxCompareBytes)
	if got := Nearest(prefix+"tail", []string{prefix + "tail", prefix}); got != prefix {
		t.Errorf("nearest name: got %q, want %q", got, prefix)
	}
}
