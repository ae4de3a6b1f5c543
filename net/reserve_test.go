package net_test

import (
	"errors"
	stdnet "net"
	"strconv"
	"testing"

	"barnabas/core/env"
	"barnabas/net"
)

// TestReserve checks that consecutive ports are bound exclusively, and that a network adopts them
// with their pending connections.
func TestReserve(t *testing.T) {
	all, err := net.Reserve("localhost:0", 3)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range all {
		defer r.Close()
	}
	first := portOf(t, all[0].Address())
	for i, r := range all {
		if portOf(t, r.Address()) != first+i {
			t.Errorf("address %d is %s, the first one %s", i, r.Address(), all[0].Address())
		}
	}
	if _, err := net.Reserve("localhost:"+strconv.Itoa(first), 1); !errors.Is(err, env.ErrAddressInUse) {
		t.Errorf("a reserved port was reserved again: %v", err)
	}
	if _, err := net.Reserve("localhost:65534", 3); err == nil {
		t.Error("reserving three ports from 65534 succeeded")
	}

	early, err := stdnet.Dial("tcp", all[1].Address())
	if err != nil {
		t.Fatal(err)
	}
	defer early.Close()
	w := newHarness(t, net.Options{Reserved: all})
	var taken int
	l := w.listen(t, all[1].Address(), func(c env.Conn) env.ConnHandler { taken++; return &handler{conn: c} })
	if l.Address() != all[1].Address() {
		t.Errorf("listener address: got %s, want %s", l.Address(), all[1].Address())
	}
	w.until(t, "the early connection", func() bool { return taken == 1 })
}

func portOf(t *testing.T, address string) int {
	t.Helper()
	_, text, err := stdnet.SplitHostPort(address)
	port, errPort := strconv.Atoi(text)
	if err = errors.Join(err, errPort); err != nil {
		t.Fatal(err)
	}
	return port
}
