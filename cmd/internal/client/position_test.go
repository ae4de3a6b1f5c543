package client

import (
	"fmt"
	"strings"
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

func TestParseTarget(t *testing.T) {
	const at = "2024-01-04T14:59:20Z ("
	soon := time.Now().Add(time.Hour)
	for word, want := range map[string]string{
		"010": "offset 10", "-010": "10 records before the end", "1704380360000": "offset 1704380360000", "latest": "the end",
		"@1704380360000": at, "@2024-01-04T14:59:20Z": at, "2024-01-04 15:59:20.000+01:00": at, "20240104T145920Z": at,
		"@0": "1970-01-01T00:00:00Z (", "@" + time.Now().Format(time.RFC3339): "20",
		"": "", "@": "", "+5": "", "@-1": "", "@1500": "", "@1704380360": "", "@20240104145920": "", "-9223372036854775808": "",
		"1h": "", "2024-01-04 15:59": "", "@" + soon.Format(time.RFC3339): "", fmt.Sprint("@", soon.UnixMilli()): "",
	} {
		got, err := ParseTarget(word)
		if (err == nil) != (want != "") || !strings.HasPrefix(got.String(), want) {
			t.Errorf("%q: got %v and error %v, want %q", word, got, err, want)
		}
	}
}
