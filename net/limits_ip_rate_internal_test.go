package net

import (
	"testing"
	"time"
)

func TestIPRateWindows(t *testing.T) {
	var rates ipRates
	limits, start := &Limits{RateWindows: 11, RateWindow: time.Second}, time.Now()
	for _, c := range []struct {
		key          rateKey
		second, want int
	}{
		{rateKey{ClientPool, "a"}, 0, 20},
		{rateKey{ClientPool, "b"}, 0, 20},
		{rateKey{ControllerPool, "a"}, 0, 20},
		{rateKey{ClientPool, "a"}, 9, 0},
		{rateKey{ClientPool, "a"}, 11, 20}, // rejected connections do not count
	} {
		admitted := 0
		for range 100 {
			switch hold := rates.take(c.key, 2, limits, start.Add(time.Duration(c.second)*time.Second)); hold {
			case 0:
				admitted++
			case 500 * time.Millisecond:
			default:
				t.Fatalf("%+v: held for %v, want 500ms", c, hold)
			}
		}
		if admitted != c.want {
			t.Errorf("%+v: admitted %d", c, admitted)
		}
	}
	if len(rates.windows) != 1 {
		t.Errorf("tracked addresses: got %d, want only the active one", len(rates.windows))
	}
}
