package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/sim/simdisk"
)

func TestOnlyAPermanentThrottleOutlastsTheFaults(t *testing.T) {
	s := simulationWithRounds(t, 3, `fault 1 at 1s throttle-disk broker 1 iops 500
fault 2 at 2s throttle-disk iops 400 for 1m
fault 3 at 3s throttle-disk broker 2 iops 300 for 1s`)
	requireIOPS := func(want ...int64) {
		t.Helper()
		for i, b := range s.machines.Brokers {
			if got := b.DiskLimits(); got != (simdisk.Limits{IOPS: want[i]}) {
				t.Errorf("limits of broker %d: got %+v, want %d IOPS", b.ID, got, want[i])
			}
		}
	}
	requireIOPS(400, 400, 400)
	s.healExcept(nil)
	requireIOPS(500, 0, 0)
}

func TestAThrottledDiskExtendsADeadlineButExcusesNoStall(t *testing.T) {
	const throttle = "fault 1 at 1s throttle-disk latency 100ms" // which allows about 12 seconds
	for _, c := range []struct {
		fault      string
		work       time.Duration
		isViolated bool
	}{{"", 10 * time.Second, true}, {throttle, 10 * time.Second, false}, {throttle, 20 * time.Second, true}} {
		s := simulationWithRounds(t, 1, c.fault)
		s.healExcept(nil)
		doneAt := s.Now().Add(c.work)
		s.awaitSettled(s.Now(), func() string {
			if s.Now() < doneAt {
				return "work is pending"
			}
			return ""
		})
		if got := len(s.result.Violations) > 0; got != c.isViolated {
			t.Errorf("%+v: got violations %v", c, s.result.Violations)
		}
	}
}

func TestNoFaultExcusesMaxLatency(t *testing.T) {
	for latency, want := range map[string]bool{"10ms": false, "200ms": true} {
		s := simulationWithRounds(t, 1, "fault 1 at 2s throttle-disk latency "+latency+`
client 1 fetch-version 13
producer 0 topic orders acks -1 version 9 max-latency 150ms
repeat 4 every 500ms send 1 1500ms 1x100`)
		got := slices.ContainsFunc(s.result.Violations, func(v Violation) bool { return v.Invariant == "ProduceLatencyExceeded" })
		if got != want {
			t.Errorf("disk latency %s: got violations %v, want ProduceLatencyExceeded: %v", latency, s.result.Violations, want)
		}
	}
}
