package start

import "testing"

func TestABrokerHasMoreThreadsThanFewCores(t *testing.T) {
	for _, c := range []struct {
		why              string
		set              string
		now, cores, want int
	}{
		{"few cores", "", 2, 2, 8},
		{"many cores", "", 32, 32, 32},
		{"the operator's number", "2", 2, 2, 2},
		{"a container's quota", "", 2, 32, 2},
	} {
		if got := threadCount(c.set, c.now, c.cores); got != c.want {
			t.Errorf("%s: %d threads, want %d", c.why, got, c.want)
		}
	}
}
