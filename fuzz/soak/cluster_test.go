//go:build unix

package main

import (
	"context"
	"syscall"
	"testing"
)

func TestClusterReportsAvailabilityAndFailedShutdown(t *testing.T) {
	o := fakeBroker(t, "exec sleep 600") // does not handle SIGTERM
	ctx, fail := context.WithCancelCause(t.Context())
	defer fail(nil)
	var stalls stallDetector
	c, err := newCluster(o.binary, o.dir, configuration{3, "fsync"}, &stalls, fail)
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	step := func(name string, err error, want bool) {
		t.Helper()
		if err != nil || stalls.available != want {
			t.Fatalf("%s: available: got %t (error %v), want %t", name, stalls.available, err, want)
		}
	}
	step("one started", c.start(c.brokers[0]), false)
	step("two started", c.start(c.brokers[1]), true)
	step("three started", c.start(c.brokers[2]), true)
	step("one killed", c.stop(ctx, syscall.SIGKILL, c.brokers[0]), true)
	c.setPaused(c.brokers[1], true)
	step("another paused", nil, false)
	c.setPaused(c.brokers[1], false)
	step("resumed", nil, true)
	checkError(t, c.stop(ctx, syscall.SIGTERM, c.brokers[2]), "broker 3 exited unexpectedly (signal: terminated)")
	step("another terminated", nil, false)
}
