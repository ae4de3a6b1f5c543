package core

import (
	"fmt"
	"testing"

	"barnabas/core/config"
)

// boundListener is a fake listener that is bound to an address.
type boundListener string

func (a boundListener) Address() string { return string(a) }
func (boundListener) Close()            {}

// An advertised address must be usable from other machines.
func TestAdvertisedAddressOfAListener(t *testing.T) {
	for _, c := range []struct{ listened, advertised, want string }{
		{"localhost:9092", "", "localhost 9092 false"},
		{":9092", "", "machine 9092 false"},
		{"0.0.0.0:9092", "", "machine 9092 false"},
		{"[::]:9092", "", "machine 9092 false"},
		{":9092", "outside:0", "outside 9092 true"},
		{":9092", "[fe80::1]:1", "fe80::1 1 true"},
	} {
		l := listener{config.Listener{Advertised: c.advertised}, boundListener(c.listened)}
		at, known := l.endpoint("machine")
		if got := fmt.Sprint(at.Host, " ", at.Port, " ", known); got != c.want {
			t.Errorf("listening at %s and advertising %q: %s, want %s", c.listened, c.advertised, got, c.want)
		}
	}
}
