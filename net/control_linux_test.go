package net_test

import (
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/net"
)

func TestCongestionControl(t *testing.T) {
	w := newHarness(t, net.Options{Congestion: "reno"})
	exchange(t, connect(t, w.listenEcho(t, "localhost:0").Address()), []byte("reno"))
	bad := newHarness(t, net.Options{Congestion: "nonesuch"})
	var failed error
	bad.do(func() {
		bad.network.Listen("localhost:0", defaultOptions, nil).Then(func(_ env.Listener, err error) { failed = err })
	})
	bad.until(t, "an answer", func() bool { return failed != nil })
	if !strings.Contains(failed.Error(), "nonesuch") {
		t.Errorf("the error does not name the config: %v", failed)
	}
}
