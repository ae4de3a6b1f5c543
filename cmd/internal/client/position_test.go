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

func TestTimeInAnotherUnitIsRejected(t *testing.T) {
	for word, isValid := range map[string]bool{
		"@0": true, "@1500": true, "@1700000000000": true, "@1971-01-01": true,
		"@1700000000": false, "@1700000000000000": false, "@1700000000000000000": false, "@20240131": false,
		"@-1": true, "@20000000": true, "@86400000": true, "@1000000000": true, "@99999999999999": true, "@9223372036854775807": true,
	} {
		if got, err := ParsePosition(word); (err == nil) != isValid {
			t.Errorf("%s: got %v and error %v, want valid: %t", word, got, err, isValid)
		}
	}
}
