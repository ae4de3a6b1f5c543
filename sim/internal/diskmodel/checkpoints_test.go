package diskmodel

import (
	"testing"

	"barnabas/sim/internal/diskformat"
)

func TestARetriedCheckpointIsNew(t *testing.T) {
	known := &checkpoint{Checkpoint: diskformat.Checkpoint{Number: 5, Sequence: 9, State: []byte("a")}}
	for name, c := range map[string]struct {
		written   diskformat.Checkpoint
		isCovered bool
	}{
		"older":                     {diskformat.Checkpoint{Number: 3, Sequence: 2}, true},
		"the same":                  {known.Checkpoint, true},
		"retried with more commits": {diskformat.Checkpoint{Number: 5, Sequence: 10, State: []byte("a")}, false},
		"retried with more state":   {diskformat.Checkpoint{Number: 5, Sequence: 9, State: []byte("ab")}, false},
		"newer":                     {diskformat.Checkpoint{Number: 6, Sequence: 9, State: []byte("a")}, false},
	} {
		if got := known.covers(&c.written); got != c.isCovered {
			t.Errorf("%s: covered: got %t, want %t", name, got, c.isCovered)
		}
	}
}
