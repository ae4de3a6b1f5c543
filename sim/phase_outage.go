package sim

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/faults/outage"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// A cluster must stay available during one permanent fault. All other faults are healed and
// producers have stopped, so no traffic helps the cluster along. The remaining brokers must
// complete all work that does not need the affected one. They must do so again after an
// operator's changes, and finally accept new records.

// outageRecoveryTimeout is how long the cluster may take to recover. Consumer groups get
// outageGroupsTimeout in addition, because their members may contact unresponsive brokers.
const (
	outageRecoveryTimeout = 25 * time.Second
	outageGroupsTimeout   = 60 * time.Second
)

// outageStablePeriod is how long the cluster must stay healthy to pass. It exceeds every broker
// session timeout, because a controller that wrongly considers all brokers dead fences them one at
// a time.
const outageStablePeriod = 5 * time.Second

// stuckFactor is how many timeouts a recovery may take before it counts as stuck instead of slow. Both
// are violations.
const stuckFactor = 10

// recovery is what the cluster must achieve during an outage.
type recovery struct {
	// pending describes unfinished work and says how long it may take, or returns "".
	pending   func() (reason string, timeout time.Duration)
	stableFor time.Duration // how long nothing must be pending
	// isVoid, if set, reports whether the cluster has come to need a faulty node.
	isVoid func(isOverdue bool) bool
	// allowsCatchingUp extends the timeout while readers advance.
	allowsCatchingUp bool
}

func (s *simulation) stepOutage() {
	s.nemesis.SustainOutage()
	s.runUntil(s.Now().Add(check.Interval))
}

// awaitRecovery reports whether the cluster recovers in time.
func (s *simulation) awaitRecovery(r recovery) bool {
	allowance := s.allowForThrottledDisks()
	for began, lastPending := s.Now(), s.Now(); !s.shouldStop(); {
		s.stepOutage()
		reason, timeout := r.pending()
		isOverdue := reason != "" && s.Now().Sub(began) >= timeout+allowance && !(r.allowsCatchingUp && s.isMakingProgress())
		switch {
		case r.isVoid != nil && r.isVoid(isOverdue):
			return false
		case isOverdue:
			s.reportMissedRecovery(r, began, allowance)
			return false
		case reason != "":
			lastPending = s.Now()
		case s.Now().Sub(lastPending) >= r.stableFor:
			return true
		}
	}
	return false
}

// reportMissedRecovery describes the state at the deadline, and then continues the outage to tell a
// slow recovery from a stuck one.
func (s *simulation) reportMissedRecovery(r recovery, began task.Instant, allowance time.Duration) {
	reason, timeout := r.pending()
	state := s.subjects.Sprintf("%v after all other faults ended, %s%s%s",
		s.Now().Sub(began), reason, s.describeWaits(), s.DescribeReplicas())
	for reason != "" && s.Now().Sub(began) < stuckFactor*timeout+allowance && !s.shouldStop() {
		s.nemesis.SustainOutage()
		s.runUntil(s.Now().Add(check.Interval))
		reason, _ = r.pending()
	}
	outcome := "stuck for"
	if reason == "" {
		outcome = "slow recovery in"
	}
	s.reportInternalViolation("GoesOnWithout", s.subjects.Sprintf("%s %v with %v: %s",
		outcome, s.Now().Sub(began), s.nemesis.Outage, state))
}

// checkAvailabilityDuringOutage heals all faults, injects one outage, and checks that the other
// brokers recover.
func (s *simulation) checkAvailabilityDuringOutage() {
	isKeeper := func(b *machine.Broker) bool { return s.checks.Obligations.IsKeeper(b.Broker) }
	spare := slices.DeleteFunc(slices.Clone(s.dispensableBrokers()), isKeeper) // repairs need the keepers
	if len(spare) == 0 || s.shouldStop() || !nemesis.Has[*nemesis.Pause](s.Plan) && !nemesis.Has[*nemesis.Partition](s.Plan) {
		return
	}
	choose := func(n int, which uint64) int {
		return int(s.kernel.Random.Below(uint64(n), rng.StreamOutage, s.Plan.Seed, which))
	}
	s.machines.KillClone()
	if s.IsVoterChangePending() || s.Image.End == 0 || s.Rewound != nil || s.IsOperating {
		s.causes.Count("GoesOnWithout", false)
		return // the voter set is not settled, and bootstrapping needs all nodes
	}
	s.causes.Count("GoesOnWithout", true)
	s.InOutage = true
	kinds := []string{outage.Paused, outage.Isolated, outage.LinkDown, outage.Down, outage.FullDisk}
	broker := spare[choose(len(spare), 0)]
	f := outage.Fault{Kind: kinds[choose(len(kinds), 1)], Node: broker.ID}
	if f.IsOfLink() {
		others := slices.DeleteFunc(slices.Clone(s.BrokerIDs()), func(id int32) bool { return id == f.Node })
		f.Peer = others[choose(len(others), 2)]
	}
	o := outage.Outage{f}
	s.healExcept(broker)
	s.nemesis.BeginOutage(o)

	var producers []*client.Producer
	r := recovery{
		pending:   func() (string, time.Duration) { return s.pendingWorkloads(f, producers) },
		stableFor: outageStablePeriod, allowsCatchingUp: true,
		isVoid: func(isOverdue bool) bool {
			// A voter may have a new disk, or may have restarted with a pending change.
			haveVotersChanged := !slices.Contains(s.dispensableBrokers(), broker) || s.HasUncommittedVoterChange()
			separatesVoters := !f.IsOfLink() || s.IsVoter(f.Peer)
			return haveVotersChanged || isOverdue && separatesVoters && !s.checks.Model.CanElectWithout(f.Node)
		},
	}
	if !s.awaitRecovery(r) {
		return
	}
	s.reassignAndRestart(o, choose)
	if !s.awaitRecovery(r) {
		return
	}
	producers, r.stableFor = s.startOutageWriter(o).Producers, 0
	if s.awaitRecovery(r) {
		s.probe("went-on-without-one")
	}
}

// pendingWorkloads implements recovery.pending for the plan's clients and the given producers.
func (s *simulation) pendingWorkloads(f outage.Fault, producers []*client.Producer) (string, time.Duration) {
	l, o := s.checks.Liveness, outage.Outage{f}
	reason := cmp.Or(l.PendingPartitionsDuringOutage(o), l.PendingWritesDuringOutage(o.Affects, producers))
	isSoleISRLeader := func(p *metadata.Partition) bool { return p.Leader == f.Node && len(p.ISR) == 1 }
	exemptsGroups := f.IsOfLink() || f.Kind == outage.FullDisk && s.AnyPartition(isSoleISRLeader)
	// If faults have kept the groups' topic from being created, that may need the affected broker.
	needsAllBrokers := s.Image.Brokers.Len() <= 3 // the replication factor of generated plans
	lacksTopic := slices.ContainsFunc(s.Plan.Topics, func(name string) bool { return s.Image.Topics.At(name) == nil })
	if reason != "" || exemptsGroups || lacksTopic && needsAllBrokers {
		return reason, outageRecoveryTimeout
	}
	return l.PendingGroupsDuringOutage(outageRecoveryTimeout), outageRecoveryTimeout + outageGroupsTimeout
}

// startOutageWriter starts a client that knows only the unaffected brokers, and writes a few batches
// to each partition of the shared topic.
func (s *simulation) startOutageWriter(o outage.Outage) *client.Client {
	options := s.clientOptions(machine.OutageWriterID, 12)
	options.Brokers = slices.DeleteFunc(options.Brokers, func(address string) bool { return o.Affects(s.BrokerAt(address).ID) })
	for p := range s.Partitions {
		if len(options.Brokers) == 0 || !slices.Contains(s.Plan.Topics[:min(1, len(s.Plan.Topics))], p.Topic) {
			continue
		}
		producer := plan.Producer{ID: uint64(p.ID), Topic: p.Topic, Partition: p.ID, Idempotent: true, Acks: -1, Version: 12}
		for i := range uint64(3) {
			producer.Sends = append(producer.Sends, plan.Send{ID: i, Records: 1, Bytes: 8})
		}
		options.Producers = append(options.Producers, client.ProducerPlan{
			Producer: producer, Partition: ledger.Partition{Topic: p.Topic, Index: p.ID}, DurableAcks: true, StopAt: task.Never,
		})
	}
	writer := s.machines.StartClient(options)
	s.Clients = append(s.Clients, writer)
	return writer
}

// reassignAndRestart acts like an operator during an outage: it reassigns some replicas of the
// affected broker and restarts one of the other brokers.
func (s *simulation) reassignAndRestart(o outage.Outage, choose func(n int, which uint64) int) {
	var others []*machine.Broker
	for _, b := range s.machines.Brokers {
		if !o.Affects(b.ID) && b.Up && s.Plan.IsBroker(int(b.ID)) {
			others = append(others, b)
		}
	}
	if len(others) == 0 {
		return
	}
	for p := range s.Partitions {
		at := slices.Index(p.Replicas, o[0].Node)
		free := slices.IndexFunc(others, func(b *machine.Broker) bool { return !slices.Contains(p.Replicas, b.ID) })
		if at < 0 || free < 0 || p.IsMoving() || client.IsAdministered(p.Topic) || choose(2, uint64(10+p.ID)) == 0 {
			continue
		}
		replicas := slices.Clone(p.Replicas)
		replicas[at] = others[free].ID
		s.machines.Admin().Reassign(ledger.Partition{Topic: p.Topic, Index: p.ID}, replicas)
	}
	s.nemesis.Crash(others[choose(len(others), 3)], nemesis.Restart{Down: planinfo.MaxDowntime / 4})
}

// dispensableBrokers returns the brokers whose individual loss still allows a controller election.
func (s *simulation) dispensableBrokers() []*machine.Broker {
	if len(s.Voters()) >= 3 && s.AllVotersCurrent() {
		return s.machines.Brokers
	}
	return slices.DeleteFunc(slices.Clone(s.machines.Brokers), func(b *machine.Broker) bool { return s.IsVoter(b.ID) })
}
