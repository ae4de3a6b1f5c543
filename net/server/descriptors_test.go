package server

import (
	"math"
	"strings"
	"testing"

	"barnabas/core/config"
)

func TestDescriptorsAreShared(t *testing.T) {
	for _, c := range []struct {
		most               int
		given              string
		files, connections int
		says               string // substrings separated by |; "" for no warning
	}{
		{math.MaxInt32, "", 1024, math.MaxInt32 - 66 - 64 - 1024, ""},
		{4096, "", 1024, 2942, ""},
		{1024, "", 298, 596, "limited to 1024|open.files.max=1024 is lowered to 298|at most 596 connections|raise the limit to allow more"},
		{1024, "open.files.max=100", 100, 794, ""},
		{1024, "open.files.max=100 max.connections=794", 100, 794, ""},
		{1024, "open.files.max=100 max.connections=795", 100, 794, "at most 794 connections"},
		{1024, "journal.max.bytes=134217728", 316, 634, "lowered to 316"},
		{64, "", 16, 16, "too few to store records reliably: raise the limit to 162 or more"},
		{3, "", 16, 1, "too few"},
	} {
		var pairs []config.Pair
		for _, word := range strings.Fields(c.given) {
			name, value, _ := strings.Cut(word, "=")
			pairs = append(pairs, config.Pair{Name: name, Value: value})
		}
		s, _, err := config.Parse(pairs)
		if err != nil {
			t.Fatal(err)
		}
		got := divideDescriptors(c.most, s)
		if got.files != c.files || got.connections != c.connections {
			t.Errorf("%d descriptors, %s: %d files and %d connections, want %d and %d",
				c.most, c.given, got.files, got.connections, c.files, c.connections)
		}
		line := got.warning(s, 0)
		for _, part := range strings.Split(c.says, "|") {
			if !strings.Contains(line, part) || c.says == "" && line != "" {
				t.Errorf("%d descriptors, %s: got %q, want %q", c.most, c.given, line, part)
			}
		}
	}
}
