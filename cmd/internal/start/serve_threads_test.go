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

func TestPollerCount(t *testing.T) {
	for _, c := range []struct {
		why                           string
		threads, cores, brokers, want int
	}{
		{"one core", 8, 1, 1, 1},
		{"four cores", 8, 4, 1, 2},
		{"many cores", 64, 64, 1, maxPollers},
		{"a small quota", 2, 64, 1, 0},
		{"three brokers", 8, 8, 3, 1},
		{"more brokers than spare threads", 8, 2, 5, 0},
	} {
		if got := pollerCount(c.threads, c.cores, c.brokers); got != c.want {
			t.Errorf("%s: got %d pollers, want %d", c.why, got, c.want)
		}
	}
}
