package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/check"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/machine"
	"barnabas/sim/internal/nemesis"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/ledger"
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

// outage is the one fault that is not healed.
type outage struct {
	kind   outageKind
	broker *machine.Broker // the affected broker
	peer   *machine.Broker // the other end of the link for outageLinkDown, otherwise nil
}

type outageKind uint8

// The kinds of outage.
const (
	outagePaused outageKind = iota
	outageIsolated
	outageLinkDown
	outageDown // killed and not restarted
	outageDiskFull
	numOutageKinds
)

func (o *outage) String() string {
	return [...]string{"is paused", "is partitioned from all nodes", "is partitioned from one other broker", "is down", "has a full disk"}[o.kind]
}

// affects reports whether the outage exempts the broker from making progress.
func (o *outage) affects(id int32) bool { return id == o.broker.ID || o.peer != nil && id == o.peer.ID }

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
	o := &outage{broker: spare[choose(len(spare), 0)], kind: outageKind(choose(int(numOutageKinds), 1))}
	s.healExcept(o.broker)
	s.beginOutage(o, choose)
	out := o.broker.ID
	if o.kind == outageLinkDown || o.kind == outageDiskFull { // it may still lead idle partitions
		out = 0
	}
	isSoleISRLeader := func(p *metadata.Partition) bool { return p.Leader == o.broker.ID && len(p.ISR) == 1 }
	since, begin, renewed := s.kernel.Now(), s.kernel.Now(), false
	var writer *client.Client // nil until the cluster has recovered twice
	for !s.shouldStop() {
		if o.kind == outagePaused && o.broker.Node.Alive() {
			o.broker.Node.Pause() // repeated, because the end of an earlier pause resumes the node
			s.causes.Record(excuse.Outage, o.broker.Place(), s.kernel.Now().Add(check.Interval))
		}
		s.runUntil(s.kernel.Now().Add(100 * time.Millisecond))
		if !slices.Contains(s.dispensableBrokers(), o.broker) || s.HasUncommittedVoterChange() {
			return // the voter set has changed: a voter has a new disk, or restarted with a pending change
		}
		reason, timeout := s.checks.Liveness.PendingPartitionsDuringOutage(o.affects, out), outageRecoveryTimeout
		if reason == "" && writer != nil {
			reason = s.checks.Liveness.PendingWritesDuringOutage(o.affects, writer.Producers)
		}
		// groups need not progress if only one link is down
		if reason == "" && o.kind != outageLinkDown && !(o.kind == outageDiskFull && s.AnyPartition(isSoleISRLeader)) {
			reason, timeout = s.checks.Liveness.PendingGroupsDuringOutage(outageRecoveryTimeout), outageRecoveryTimeout+outageGroupsTimeout
		}
		switch now := s.kernel.Now(); {
		case reason != "":
			since = now
			if now.Sub(begin) >= timeout && !s.isMakingProgress() {
				if separatesVoters := o.peer == nil || s.IsVoter(o.peer.ID); separatesVoters && !s.checks.Model.CanElectWithout(o.broker.ID) {
					return
				}
				s.reportInternalViolation("GoesOnWithout", fmt.Sprintf("no recovery %v after all other faults ended, while broker %d %s: %s%s", now.Sub(begin), o.broker.ID, o, reason, s.DescribeReplicas()))
				return
			}
		case writer != nil:
			s.probe("went-on-without-one")
			return
		case now.Sub(since) >= outageStablePeriod && !renewed:
			since, begin, renewed = now, now, true
			s.reassignAndRestart(o, choose)
		case now.Sub(since) >= outageStablePeriod:
			begin, writer = now, s.startOutageWriter(o)
		}
	}
}

// startOutageWriter starts a client that knows only the unaffected brokers, and writes a few batches
// to each partition of the shared topic.
func (s *simulation) startOutageWriter(o *outage) *client.Client {
	options := s.clientOptions(machine.OutageWriterID, 12)
	options.Brokers = slices.DeleteFunc(options.Brokers, func(address string) bool { return o.affects(s.BrokerAt(address).ID) })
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
func (s *simulation) reassignAndRestart(o *outage, choose func(n int, which uint64) int) {
	var others []*machine.Broker
	for _, b := range s.machines.Brokers {
		if !o.affects(b.ID) && b.Up && s.Plan.Keeps(int(b.ID)) {
			others = append(others, b)
		}
	}
	if len(others) == 0 {
		return
	}
	for p := range s.Partitions {
		at := slices.Index(p.Replicas, o.broker.ID)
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

// beginOutage injects the outage. It lasts until all faults are healed.
func (s *simulation) beginOutage(o *outage, choose func(n int, which uint64) int) {
	partition := &nemesis.Partition{Header: nemesis.Header{Broker: o.broker.ID}, Peers: plan.FromAll, For: time.Hour}
	switch o.kind {
	case outagePaused:
		return
	case outageDown:
		s.nemesis.KeptDown = o.broker
		if o.broker.Node.Alive() {
			s.machines.CountFault("P1")
			s.nemesis.Kill(o.broker, false)
		}
		return
	case outageLinkDown:
		others := slices.DeleteFunc(slices.Clone(s.machines.Brokers), func(b *machine.Broker) bool { return b == o.broker })
		o.peer = others[choose(len(others), 2)]
		partition.Peers, partition.Peer = plan.FromOne, o.peer.ID
	}
	if !o.broker.Node.Alive() {
		s.nemesis.Start(o.broker)
	}
	o.broker.Node.Resume()
	if o.kind == outageDiskFull {
		s.machines.FullDisk = o.broker
		o.broker.Disk.Fill(s.kernel.Now().Add(time.Hour), 0)
		return
	}
	s.nemesis.Force(partition)
}

// dispensableBrokers returns the brokers whose individual loss still allows a controller election.
func (s *simulation) dispensableBrokers() []*machine.Broker {
	if len(s.Voters()) >= 3 && s.AllVotersCurrent() {
		return s.machines.Brokers
	}
	return slices.DeleteFunc(slices.Clone(s.machines.Brokers), func(b *machine.Broker) bool { return s.IsVoter(b.ID) })
}
