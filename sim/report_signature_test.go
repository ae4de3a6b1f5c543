package sim

import (
	"runtime/debug"
	"testing"

	"barnabas/core/protocol"
	"barnabas/sim/plan"
)

func TestSignature(t *testing.T) {
	for _, c := range []struct {
		want    string
		details []string
	}{
		{"X: broker * was removed from the ISR of leader *", []string{
			"orders-1: broker 2 was removed from the ISR of leader 3; broker 1 orders-1: leader 3 in epoch 4",
			"t7-0: broker 15 was removed from the ISR of leader 1 (last step: restart)",
		}},
		{"X: Heartbeat at * NOT_COORDINATOR after *", []string{
			"Heartbeat at broker-1:9092: " + protocol.ErrNotCoordinator.Error() + " after 1.5ms",
			"Heartbeat at broker-3:9092: NOT_COORDINATOR after 2m3s\n    proof",
		}},
		{"X: topic * got * want *", []string{
			`topic orders: got [1 [2 3]], want {a:"}" b:true}`, `topic "a b": got map[a:1], want false`,
			"topic orders: mismatch in leader: got 2, want 3; ISR: got [2], want [3]",
		}},
		{"X: a b c d e f g h i j k l m n Fetch NOT_CONTROLLER", []string{"a b c d e f g h i j k l m n o Fetch p NOT_CONTROLLER Fetch"}},
	} {
		for _, detail := range c.details {
			if got := signature("X", detail, []string{"orders"}); got != c.want {
				t.Errorf("signature of %q: got %q, want %q", detail, got, c.want)
			}
		}
	}
}

func TestViolationNamesItsCheck(t *testing.T) {
	s := newSimulation(&plan.Plan{}, Options{})
	func() { s.reportInternalViolation("Liveness", "stalled at 5") }()
	want := Violation{
		Invariant: "Liveness", Detail: "stalled at 5; faults in effect: none", Class: Progress,
		Signature: "Liveness: stalled at *", Check: "sim.TestViolationNamesItsCheck",
	}
	if got := s.result.Violations[0]; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestPanicIsBlamedOnItsFirstFrame(t *testing.T) {
	inBroker := func() { (*protocol.FetchRequest)(nil).Default() }
	inSimulator := func() { (*simulation)(nil).shouldStop() }
	for _, c := range []struct {
		who, check string
		panics     func()
		want       Verdict
	}{
		{"broker 1", "core/protocol.FetchRequest.Default", inBroker, VerdictViolated},
		{"client 1", "core/protocol.FetchRequest.Default", inBroker, VerdictHarness},
		{"broker 1", "sim.simulation.shouldStop", inSimulator, VerdictHarness},
	} {
		s := newSimulation(&plan.Plan{}, Options{})
		func() {
			defer func() { s.reportPanic(c.who, recover(), string(debug.Stack())) }()
			c.panics()
		}()
		if v := s.result.Violations[0]; s.result.Verdict() != c.want || v.Check != c.check {
			t.Errorf("%s: got %s in %s, want %s in %s", c.who, s.result.Verdict(), v.Check, c.want, c.check)
		}
	}
}
