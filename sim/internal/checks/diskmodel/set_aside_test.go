package diskmodel

import (
	"testing"

	"barnabas/sim/internal/checks/diskformat"
)

func TestADamagedCopyExcusesOnlyItsOwnOffsets(t *testing.T) {
	const name = "quarantine-tail-0a-1-20-25-70934e7b-orders.batches"
	for _, c := range []struct {
		ofLog    string
		from, to int64
		want     bool
	}{{"-0a-1-", 20, 25, true}, {"-0a-1-", 22, 25, true}, {"-0a-1-", 19, 25, false}, {"-0a-1-", 20, 26, false}, {"-0a-2-", 20, 25, false}} {
		if got := namesOffsets(name, c.ofLog, c.from, c.to); got != c.want {
			t.Errorf("%s [%d, %d): got %t, want %t", c.ofLog, c.from, c.to, got, c.want)
		}
	}
}

func TestOnlyAStartBeyondTheTruncatedRecordsReplacesTheirCopy(t *testing.T) {
	for _, c := range []struct {
		next diskformat.Entry
		want bool
	}{
		{diskformat.Entry{Kind: diskformat.Reset, Log: 1, End: 25}, true},
		{diskformat.Entry{Kind: diskformat.StartMoved, Log: 1, End: 30}, true},
		{diskformat.Entry{Kind: diskformat.Reset, Log: 1, End: 24}, false},
		{diskformat.Entry{Kind: diskformat.Reset, Log: 2, End: 25}, false},
		{diskformat.Entry{Kind: diskformat.Append, Log: 1, End: 25}, false},
	} {
		if got := deletesUpTo([]entry{{Entry: c.next}}, 1, 25); got != c.want {
			t.Errorf("%+v: got %t, want %t", c.next, got, c.want)
		}
	}
}
