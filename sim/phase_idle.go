package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
)

// Traffic hides lost wakeups, because the next request makes the broker re-examine its state. So
// after all clients have stopped, an admin client triggers one change and disconnects. The brokers
// must complete that change without any further requests.

// idleProgressTimeout is how long the brokers may take unless a follower is still catching up, and
// idleAdminTime is how long the admin client stays connected.
const (
	idleProgressTimeout = 30 * time.Second
	idleAdminTime       = 2 * time.Second
)

// checkProgressWhileIdle reassigns a partition or restarts a broker, and checks that the cluster
// settles without client traffic.
func (s *simulation) checkProgressWhileIdle() {
	s.causes.Count("Liveness/idle", !s.shouldStop())
	if s.shouldStop() {
		return
	}
	what := s.reassignRandomPartition()
	if what == "" {
		b := s.machines.Brokers[s.kernel.Random.Below(uint64(len(s.machines.Brokers)), rng.StreamIdleCheck, s.Plan.Seed, 2)]
		what = fmt.Sprintf("broker %d was restarted", b.ID)
		s.nemesis.Stop(b, 0, nemesis.Restart{Down: time.Second})
	}
	s.runUntil(s.kernel.Now().Add(idleAdminTime))
	s.machines.KillClients()
	for deadline := s.kernel.Now().Add(idleProgressTimeout); !s.shouldStop(); {
		s.runUntil(s.kernel.Now().Add(100 * time.Millisecond))
		reason := firstPending(s.pendingStart, s.pendingReplication, s.checks.Liveness.PendingCommits, s.checks.Leaks.Find)
		if reason == "" {
			s.probe("finished-in-silence")
			return
		}
		if !s.isMakingProgress() && s.kernel.Now() >= deadline && !s.checks.Liveness.AwaitsOnlyStore(settleTimeout) {
			s.reportInternalViolation("Liveness", s.subjects.Sprintf("%s, and the cluster did not settle within %v without traffic: %s%s",
				what, idleProgressTimeout, reason, s.DescribeReplicas()))
			return
		}
	}
}

// pendingStart describes a broker that is not up, or returns "".
func (s *simulation) pendingStart() string {
	if i := slices.IndexFunc(s.machines.Brokers, func(b *machine.Broker) bool { return !b.Up }); i >= 0 {
		return fmt.Sprintf("broker %d is not up", i+1)
	}
	return ""
}

// reassignRandomPartition, in half of the runs, moves each replica of a random partition to the
// next broker. It returns a description of the reassignment, or "" if there was none.
func (s *simulation) reassignRandomPartition() string {
	choose := func(n int, which uint64) int {
		return int(s.kernel.Random.Below(uint64(n), rng.StreamIdleCheck, s.Plan.Seed, which))
	}
	all, dataBrokers := slices.Collect(s.Partitions), s.DataBrokerIDs()
	if len(all) == 0 || len(dataBrokers) < 2 || choose(2, 0) == 0 {
		return ""
	}
	p, to := all[choose(len(all), 1)], make([]int32, 0, len(dataBrokers))
	for _, id := range p.Replicas {
		to = append(to, dataBrokers[(int(id-dataBrokers[0])+1)%len(dataBrokers)])
	}
	s.machines.NewAdmin().Reassign(ledger.Partition{Topic: p.Topic, Index: p.ID}, to)
	return fmt.Sprintf("%s-%d was reassigned from %d to %d", p.Topic, p.ID, p.Replicas, to)
}
