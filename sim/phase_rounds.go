package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/workload"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/faults/outage"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// A liveness round is an outage that only the minimal client checks. It begins amid transient faults
// of any nodes, which then end without a restart. From then on, every operation whose partitions have
// enough healthy replicas must succeed. The table of excuses has no say in that.

// runRounds runs the rounds of the plan. The other clients must have ended.
func (s *simulation) runRounds() {
	if len(s.Plan.Rounds) == 0 || !s.mayRunWithoutExcuse() {
		return
	}
	c := workload.StartMinimalClient(s.machines.StartClient(s.clientOptions(machine.MinimalClientID, 12)),
		s.coordinatorPartition(protocol.ConsumerOffsets, "offsets.topic.num.partitions"),
		s.coordinatorPartition(protocol.TransactionState, "transaction.state.log.num.partitions"))
	defer s.machines.LastClientHost().Crash(false)
	awaitHealthy := func(pendingClient func() string) bool {
		c.ExtraTimeout = s.requestAllowance()
		return s.awaitRecovery(recovery{pending: func() (string, time.Duration) {
			return firstPending(s.pendingStart, s.pendingReplication, pendingClient), settleTimeout
		}})
	}
	for _, r := range s.Plan.Rounds {
		healedAt := s.Now()
		if !awaitHealthy(func() string { return s.pendingOperation(c, healedAt) }) {
			return
		}
		s.runRound(r, c)
	}
	c.Stop()
	awaitHealthy(func() string {
		for _, op := range c.Operations {
			if !op.HasStopped {
				return fmt.Sprintf("%v has not succeeded", op)
			}
		}
		return s.checks.Liveness.PendingCommits()
	})
}

func (s *simulation) coordinatorPartition(topic protocol.InternalTopic, countConfig string) ledger.Partition {
	return ledger.Partition{Topic: topic.String(), Index: api.PartitionOf(workload.MinimalName, s.Config().Int(countConfig))}
}

// runRound runs one round in a healthy cluster, and heals it again.
func (s *simulation) runRound(r plan.Round, c *workload.MinimalClient) {
	choices := uint64(0)
	choose := func(n int) int {
		choices++
		return int(s.kernel.Random.Below(uint64(n), rng.StreamRounds, s.Plan.Seed, r.ID, choices))
	}
	o := s.chooseOutage(r, choose)
	if len(o) == 0 {
		s.causes.Count("GoesOnWithout/round", false)
		return
	}
	all := c.Bootstrap
	c.Bootstrap = slices.DeleteFunc(slices.Clone(all), func(address string) bool { return o.Affects(s.BrokerAt(address).ID) })

	// Some transient faults outlast a session, so the outage may begin in the middle of a failover.
	s.InOutage = true
	session := s.checks.Model.Session
	polls := 1 + choose(1+int(session*3/2/check.Interval))
	for range choose(3) {
		s.injectTransientFault(time.Duration(1+choose(polls))*check.Interval, choose)
	}
	beginsAt := choose(polls)
	for poll := 0; poll < polls && !s.shouldStop(); poll++ {
		if poll == beginsAt {
			s.nemesis.BeginOutage(o)
			s.throttleDisks(r, o)
			c.ExtraTimeout = s.requestAllowance()
		}
		s.stepOutage()
	}

	// An earlier success would not show that the cluster survives its own reaction to the faults.
	detectedAt := s.Now().Add(session + s.checks.Model.QuorumFetch + c.ExtraTimeout)
	hasRecovered := s.awaitRecovery(recovery{pending: func() (string, time.Duration) {
		return firstPending(
			func() string { return s.pendingOperation(c, detectedAt) },
			func() string { return s.checks.Liveness.PendingPartitionsDuringOutage(o) },
		), outageRecoveryTimeout + session
	}})
	if hasRecovered {
		s.probe("round-completed")
	}
	for _, op := range c.Operations {
		s.causes.Count("GoesOnWithout/round", s.checks.Liveness.MustAcceptWrites(o, op.Writes))
	}
	c.Bootstrap = all
	s.nemesis.EndOutage()
	s.healExcept(nil)
	s.awaitSlowHolds()
}

// throttleDisks applies the limits of a round until it is healed.
func (s *simulation) throttleDisks(r plan.Round, o outage.Outage) {
	if r.Limits == (simdisk.Limits{}) {
		return
	}
	const outlastsRound = 24 * time.Hour
	isForAll := r.Fault != outage.SlowDisk && r.SecondFault != outage.SlowDisk
	for _, id := range s.BrokerIDs() {
		if isForAll || slices.Contains(o, outage.Fault{Kind: outage.SlowDisk, Node: id}) {
			s.nemesis.Force(&nemesis.ThrottledDisk{Header: nemesis.Header{Broker: id}, Limits: r.Limits, For: outlastsRound})
		}
	}
}

// pendingOperation describes a required operation that has not succeeded since the given time.
func (s *simulation) pendingOperation(c *workload.MinimalClient, since task.Instant) string {
	for _, op := range c.Operations {
		if op.LastSuccess < since && s.checks.Liveness.MustAcceptWrites(s.nemesis.Outage, op.Writes) {
			return fmt.Sprintf("%v has not succeeded", op)
		}
	}
	return ""
}

// chooseOutage gives each fault of the round to the next node that the cluster can do without, if any.
func (s *simulation) chooseOutage(r plan.Round, choose func(n int) int) (o outage.Outage) {
	nodes, first := len(s.machines.Brokers), int(max(r.Broker, 1))
	if controller := s.machines.ActiveController(); r.Broker == 0 && controller != nil {
		first = int(controller.ID)
	}
	for _, kind := range []string{r.Fault, r.SecondFault} {
		for i := 0; i < nodes && kind != ""; i++ {
			f := outage.Fault{Kind: kind, Node: int32((first-1+i)%nodes + 1)}
			if f.IsOfLink() {
				f.Peer = int32((int(f.Node)+choose(nodes-1))%nodes + 1)
			}
			if !o.Affects(f.Node) && s.tolerates(append(o, f)) {
				o = append(o, f)
				break
			}
		}
		first = 1 + choose(nodes)
	}
	return o
}

// tolerates reports whether an outage leaves a majority of the voters, a broker, and all keepers.
func (s *simulation) tolerates(o outage.Outage) bool {
	isNeeded := func(b *machine.Broker) bool { return o.Affects(b.ID) && s.checks.Obligations.IsKeeper(b.Broker) }
	leavesBroker := slices.ContainsFunc(s.DataBrokerIDs(), func(id int32) bool { return !o.Affects(id) })
	if !leavesBroker || slices.ContainsFunc(s.machines.Brokers, isNeeded) || s.IsVoterChangePending() {
		return false
	}
	return o.Spares(func(isAbsent func(id int32) bool) bool {
		voters, voting := s.Voters(), 0
		for _, v := range voters {
			if !isAbsent(v.ID) && s.IsCurrentVoter(v) {
				voting++
			}
		}
		return voting > len(voters)/2
	})
}

// injectTransientFault kills, pauses or partitions any node for the duration.
func (s *simulation) injectTransientFault(duration time.Duration, choose func(n int) int) {
	b := s.machines.Brokers[choose(len(s.machines.Brokers))]
	h := nemesis.Header{Broker: b.ID}
	switch choice := choose(3); {
	case !b.Alive():
	case choice == 0:
		s.nemesis.Crash(b, nemesis.Restart{Down: duration})
	case choice == 1:
		s.nemesis.Inject(&nemesis.Pause{Header: h, For: duration})
	default:
		directions := machine.Directions(choose(3))
		s.nemesis.Inject(&nemesis.Partition{Header: h, For: duration, Peers: plan.FromBrokers, Directions: directions})
	}
}
