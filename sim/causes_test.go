package sim

import (
	"io"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/plan"
)

func TestOnlyProgressAndSuspicionChecksTakeExcuses(t *testing.T) {
	for check := range excuse.NumChecks {
		if class := (&CheckCount{Check: check.String()}).Class(); class != Progress && class != Suspicion {
			t.Errorf("check %d (%s) has class %q", check, check, class)
		}
	}
	s := newSimulation(&plan.Plan{}, Options{})
	s.causes.CountExcuse("LostWrite", excuse.Down)
	defer func() {
		if recover() == nil {
			t.Error("an excuse for a safety invariant did not fail the simulator")
		}
	}()
	s.checkCounts()
}

// A full disk excuses controller errors while it lasts, but not for the whole run.
func TestPlannedFaultIsNoExcuseBeforeOrLongAfter(t *testing.T) {
	p := Generate(Options{Seed: 1, Virtual: time.Minute, Profile: "no-faults", Brokers: 1})
	p.Clients, p.Faults = nil, []plan.Fault{{ID: 1, At: 5 * time.Second, Kind: plan.Full, Broker: 1, For: time.Second, Number: 1 << 30}}
	s := newSimulation(p, Options{})
	s.build()
	defer s.kernel.End()
	for _, c := range []struct {
		at      time.Duration
		excused bool
	}{{4 * time.Second, false}, {5500 * time.Millisecond, true}, {20 * time.Second, false}} {
		s.runUntil(instant(c.at))
		reason := s.checks.Errors.UnjustifiedControllerError(s.Brokers[0], protocol.ErrNotController, s.kernel.Now())
		if (reason == "") != c.excused {
			t.Errorf("at %v: got reason %q, want excused: %t", c.at, reason, c.excused)
		}
	}
}

// A delay excuses the close of a connection that was open at the time, but not of a later one.
func TestCloseNeedsACauseDuringTheConnection(t *testing.T) {
	p := Generate(Options{Seed: 1, Virtual: time.Minute, Profile: "no-faults", Brokers: 1})
	p.Clients, p.Faults = nil, []plan.Fault{{ID: 1, At: 2 * time.Second, Kind: plan.Pause, Broker: 1, For: time.Second}}
	s := newSimulation(p, Options{})
	s.build()
	defer s.kernel.End()
	var conns []env.ConnHandler
	for _, dialedAt := range []time.Duration{time.Second, 4 * time.Second} {
		s.runUntil(instant(dialedAt))
		c, _ := s.checks.Connections.Watch(s.Brokers[0].Address, ignoredConn{})
		conns = append(conns, c)
	}
	s.runUntil(instant(5 * time.Second))
	for want, c := range conns {
		if c.OnClose(io.EOF); len(s.result.Violations) != want {
			t.Errorf("connection %d: got violations %v, want %d", want, s.result.Violations, want)
		}
	}
}

type ignoredConn struct{ env.ConnHandler }

func (ignoredConn) OnClose(error) {}
