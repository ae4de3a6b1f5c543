package simnet_test

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/env/envtest"
	"barnabas/sim/kernel"
	"barnabas/sim/simnet"
)

// heavyFaults enables, at high rates, every fault that a connection survives.
var heavyFaults = simnet.Faults{
	DelayMin: 100 * time.Microsecond, DelayMean: 2 * time.Millisecond, TailIn: 50, ChunkPercent: 60, SlowPercent: 20,
}

func TestNetworkWithoutFaults(t *testing.T) { runConformance(t, 1, simnet.Faults{}) }
func TestNetworkWithFaults(t *testing.T)    { runConformance(t, 2, heavyFaults) }

func runConformance(t *testing.T, seed uint64, faults simnet.Faults) {
	envtest.Network(t, func(*testing.T) *envtest.NetworkHarness {
		w := newTestNetwork(seed, 2)
		w.net.SetFaults(faults)
		return &envtest.NetworkHarness{
			Host: w.net.HostOf(w.nodes[0]), Server: w.side(0), Client: w.side(1), Until: w.mustRunUntil,
		}
	})
}

// testNetwork is a set of nodes on one network.
type testNetwork struct {
	kernel    *kernel.Kernel
	net       *simnet.Network
	nodes     []*kernel.Node
	endpoints []env.Network
	cond      func() bool
	met       bool
}

func newTestNetwork(seed uint64, nodes int) *testNetwork {
	k := kernel.New(env.NewRandom(seed, 99))
	w := &testNetwork{kernel: k, net: simnet.New(k)}
	for range nodes {
		n := k.Add()
		w.nodes = append(w.nodes, n)
		w.endpoints = append(w.endpoints, nil)
		n.EndOfStep = func() { w.net.Flush(n) }
		w.start(n.ID)
	}
	k.AfterStep = func(*kernel.Node) { w.pollCondition() }
	return w
}

func (w *testNetwork) start(node int) {
	w.nodes[node].Start()
	w.endpoints[node] = w.net.Endpoint(w.nodes[node])
}

func (w *testNetwork) kill(node int) {
	w.net.ProcessDied(w.nodes[node])
	w.nodes[node].Kill()
}

func (w *testNetwork) pollCondition() { w.met = w.met || w.cond != nil && w.cond() }

func (w *testNetwork) do(node int, f func()) {
	done := false
	w.nodes[node].Deliver(w.kernel.Now(), kernel.KindControl, false, 0, kernel.Call(func() { f(); done = true }))
	for !done && w.kernel.Run(w.kernel.Now().Add(time.Microsecond)) {
	}
}

// runUntil reports whether cond became true within d of virtual time.
func (w *testNetwork) runUntil(d time.Duration, cond func() bool) bool {
	w.cond, w.met = cond, false
	defer func() { w.cond = nil }()
	w.pollCondition()
	for end := w.kernel.Now().Add(d); !w.met && w.kernel.Now() < end; {
		w.kernel.Run(min(end, w.kernel.Now().Add(50*time.Microsecond)))
	}
	return w.met
}

func (w *testNetwork) mustRunUntil(t *testing.T, what string, cond func() bool) {
	t.Helper()
	if !w.runUntil(time.Hour, cond) {
		t.Fatalf("timed out waiting for %s", what)
	}
}

func (w *testNetwork) side(node int) envtest.NetworkSide {
	return envtest.NetworkSide{
		Loop: w.nodes[node].Loop(), Network: w.endpoints[node], Do: func(f func()) { w.do(node, f) },
	}
}
