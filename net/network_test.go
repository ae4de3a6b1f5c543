package net_test

import (
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"barnabas/core/env/envtest"
	"barnabas/net"
	"barnabas/net/host"
	"barnabas/net/internal/poll"
)

// testTimeout bounds waits for expected events. Only failing tests reach it.
const testTimeout = 20 * time.Second

// pollers is the number of pollers that newHarness starts.
var pollers int

// TestMain runs the tests with a goroutine per connection and, on Linux, again with pollers.
func TestMain(m *testing.M) {
	code := m.Run()
	if code == 0 && runtime.GOOS == "linux" {
		pollers = 2
		runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), 8))
		code = m.Run()
	}
	os.Exit(code)
}

func TestNetwork(t *testing.T) {
	envtest.Network(t, func(t *testing.T) *envtest.NetworkHarness {
		return newHarness(t, net.Options{Poison: true}).suite()
	})
}

// harness is a running host with a network, which serves both ends of every connection.
type harness struct {
	host    *host.Host
	network *net.Network
	stop    chan struct{}
	ended   chan error

	waits chan wait
	cond  wait // owned by the loop
}

type wait struct {
	cond func() bool
	met  chan struct{}
}

func newHarness(t testing.TB, options net.Options) *harness {
	checkGoroutines(t)
	w := &harness{
		host: host.New(host.Options{}), stop: make(chan struct{}), ended: make(chan error, 1), waits: make(chan wait, 1),
	}
	if pollers > 0 {
		t.Log("with pollers")
		var err error
		if options.Pollers, err = poll.Start(w.host, pollers); err != nil {
			t.Fatal(err)
		}
		w.host.AtEnd(options.Pollers.Stop)
	}
	w.network = net.New(w.host, options)
	w.host.AfterStep(w.checkCond)
	go func() { w.ended <- w.host.Run(w.stop) }()
	t.Cleanup(func() {
		close(w.stop)
		if err := <-w.ended; err != nil {
			t.Errorf("the host ended with %v", err)
		}
	})
	return w
}

func (w *harness) checkCond() {
	if w.cond.cond != nil && w.cond.cond() {
		close(w.cond.met)
		w.cond = wait{}
	}
}

func (w *harness) do(f func()) {
	done := make(chan struct{})
	w.host.Post(host.Call(func() {
		defer close(done)
		f()
	}), false)
	<-done
}

func (w *harness) until(t testing.TB, what string, cond func() bool) {
	t.Helper()
	met := make(chan struct{})
	w.do(func() { w.cond = wait{cond, met} })
	select {
	case <-met:
	case <-time.After(testTimeout):
		t.Fatalf("timed out waiting for %s", what)
	}
}

func (w *harness) suite() *envtest.NetworkHarness {
	side := envtest.NetworkSide{Loop: w.host.Loop(), Network: w.network, Do: w.do}
	return &envtest.NetworkHarness{
		Host: "localhost", Server: side, Client: side,
		Until: func(t *testing.T, what string, cond func() bool) { w.until(t, what, cond) },
	}
}

// checkGoroutines fails the test if it leaks goroutines.
func checkGoroutines(t testing.TB) {
	before := runtime.NumGoroutine()
	t.Cleanup(func() {
		for deadline := time.Now().Add(testTimeout); ; runtime.Gosched() {
			if runtime.NumGoroutine() <= before {
				return
			}
			if time.Now().After(deadline) {
				stacks := make([]byte, 1<<20)
				stacks = stacks[:runtime.Stack(stacks, true)]
				t.Errorf("%d goroutines remain, %d at the start:\n%s",
					runtime.NumGoroutine(), before, strings.TrimSpace(string(stacks)))
				return
			}
		}
	})
}
