package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/sim/internal/checks/check"
	"barnabas/sim/plan"
)

func simulationWithRounds(t *testing.T, nodes int, lines string) *simulation {
	t.Helper()
	p, err := plan.Parse(`barnabas plan 1
seed 1
virtual 5s
set offsets.topic.num.partitions 1
set transaction.state.log.num.partitions 1
topic orders
` + strings.Repeat("disk ordered\n", nodes) + lines + "\n")
	if err != nil {
		t.Fatal(err)
	}
	s := newSimulation(p, Options{})
	s.build()
	t.Cleanup(s.machines.Release)
	s.runFaultPhase()
	return s
}

func TestRoundTellsSlowFromStuck(t *testing.T) {
	for stall, want := range map[time.Duration]string{time.Second: "", time.Minute: "slow", time.Hour: "stuck"} {
		s := simulationWithRounds(t, 3, "round 1 broker 1 down")
		var stallClient func()
		stallClient = func() {
			if s.nemesis.Outage == nil {
				s.machines.After(check.Interval, stallClient)
				return
			}
			node := s.machines.LastClientHost().Node
			node.Pause()
			s.machines.After(stall, node.Resume)
		}
		stallClient()
		s.runRounds()
		got := ""
		if v := s.result.Violations; len(v) > 0 {
			got, _, _ = strings.Cut(v[0].Detail, " ")
		}
		if got != want {
			t.Errorf("client paused for %v: got violations %v, want %q", stall, s.result.Violations, want)
		}
	}
}

func TestRoundSparesAMajority(t *testing.T) {
	for _, c := range []struct {
		nodes       int
		lines, want string
	}{
		{2, "round 1 broker 1 down", "no fault"},
		{3, "round 1 broker 2 down and paused", "broker 2 down"},
		{5, "round 1 broker 2 down and paused", "broker 2 down and broker 1 paused"},
		{4, "voters 1 apart\nround 1 broker 0 link-down", "link-down from broker 2 to 3"},
	} {
		s := simulationWithRounds(t, c.nodes, c.lines)
		if got := fmt.Sprint(s.chooseOutage(s.Plan.Rounds[0], func(int) int { return 0 })); got != c.want {
			t.Errorf("%d nodes, %q: got %q, want %q", c.nodes, c.lines, got, c.want)
		}
	}
}
