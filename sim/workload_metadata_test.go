package sim

import (
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// A client that waited for the same unresponsive brokers at each lookup would stall although its
// partition is healthy.
func TestClientAvoidsUnresponsiveBrokers(t *testing.T) {
	// The responsive broker must not give way, which would close the connection (rule S36).
	longSession := []plan.Setting{{Name: "broker.session.timeout.ms", Value: "600000"}}
	p := Generate(Options{Seed: 1, Virtual: time.Minute, Profile: "no-faults", Brokers: 3, Set: longSession})
	p.Clients, p.Faults = nil, nil
	s := newSimulation(p, Options{})
	s.build()
	defer s.kernel.End()
	s.runUntil(instant(2 * time.Second))
	const lookups = 30
	c, done := s.machines.StartClient(s.clientOptions(machine.HealthCheckID, 12)), 0
	c.Go("lookups", func(lookup *task.Task) {
		for part := (ledger.Partition{Topic: p.Topics[0]}); done < lookups; done++ {
			leader, _ := c.Leader(lookup, part)
			c.ForgetLeader(part, leader)
			if done == 0 {
				lookup.Sleep(c.Now().Add(time.Second)) // all brokers learn of the topic
				for _, b := range s.machines.Brokers[1:] {
					b.Node.Pause()
					b.RecordCause(excuse.Paused, c.Now().Add(time.Minute)) // or the first timeout would end the run
				}
			}
		}
	})
	s.runUntil(s.kernel.Now().Add(3 * client.RequestTimeout))
	if done < lookups {
		t.Errorf("completed lookups: got %d, want %d", done, lookups)
	}
}
