package diskmodel

import "testing"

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
