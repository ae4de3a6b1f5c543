package precondition

import (
	"testing"

	"barnabas/core/record"
)

func TestVersionsInWindow(t *testing.T) {
	// Value i is appended at sequence 10*i, and ends at offset i.
	var history *version[int]
	for i := 1; i <= 3; i++ {
		history = history.then(i, &batch{logPosition: logPosition{end: record.Offset(i)}, sequence: uint64(10 * i)})
	}
	for _, c := range []struct {
		name                   string
		window                 window
		value                  int
		wasCurrent, wasWritten bool
	}{
		{"appended and committed during the request", window{committed: 3, since: 25}, 3, true, true},
		{"not committed", window{committed: 2, since: 25}, 3, false, false},
		{"current when the request started", window{committed: 3, since: 25}, 2, true, false},
		{"replaced before the request", window{committed: 3, since: 25}, 1, false, false},
		{"replaced by an uncommitted value", window{committed: 1, since: 25}, 1, false, false},
		{"absent when the request started", window{committed: 3, since: 5}, 0, true, false},
		{"present before the request", window{committed: 3, since: 15}, 0, false, false},
	} {
		matches := func(value int) bool { return value == c.value }
		if got := history.wasCurrent(c.window, matches); got != c.wasCurrent {
			t.Errorf("%s: wasCurrent: got %t, want %t", c.name, got, c.wasCurrent)
		}
		if got := history.wasWritten(c.window, matches); got != c.wasWritten {
			t.Errorf("%s: wasWritten: got %t, want %t", c.name, got, c.wasWritten)
		}
	}
}
