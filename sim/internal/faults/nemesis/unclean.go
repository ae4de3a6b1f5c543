package nemesis

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// UncleanElection kills a replica of the shared topic, lets the others commit without it, and then kills
// them. The operator elects the stale replica. Only the records that it lacks are no longer required,
// and the other replicas must set those aside (rule S26).
type UncleanElection struct {
	Header
	Down time.Duration // of the others, after the election
	Lag  time.Duration `plan:"For"` // how long the others continue without the replica
	// IsDeposed makes the leader that replica. It is partitioned from the other nodes before it is killed,
	// so its log diverges. The lag then ends early if the new leader uploads an object, after which either
	// history may be the longer one.
	IsDeposed bool `plan:"Flag"`

	key         view.LogKey
	requestedAt task.Instant // when the election was last requested, or 0
}

// uncleanStepTimeout bounds each wait of an UncleanElection, and how long it keeps a broker down.
const uncleanStepTimeout = 8 * time.Second

// uncleanState is what all unclean elections of a run share.
type uncleanState struct {
	current  *UncleanElection // the latest, until its election commits; may be nil
	requests map[view.LogKey]uncleanRequests
}

// uncleanRequests are the operator's requests for a partition that have not caused an election. A
// delayed one causes an election the next time that the partition is offline.
type uncleanRequests struct {
	count       int
	leaderEpoch int32 // of the latest request or election
}

// Effect implements Fault.
func (f *UncleanElection) Effect() Effect {
	harm := budget.RisksCommitted | budget.DropsCommitted | budget.EndsProcess
	if f.IsDeposed {
		harm |= budget.MayFence
	}
	return Effect{Harm: harm, Disrupts: excuse.OtherFault, For: f.Lag, Needs: SeveralBrokers}
}

func (f *UncleanElection) inject(n *Nemesis, _ *machine.Broker) {
	name := ledger.Partition{Topic: n.Plan.Topics[0], Index: int32(n.random(int(planinfo.PartitionsPerTopic(n.Plan)), f, 0))}
	if f.IsDeposed { // as in DeposedLeader
		name.Index = 0
	}
	n.whenAllowed(f, func() budget.Reason {
		if p := n.PartitionByName(name); p == nil || len(p.ISR) < 2 || p.Leader == metadata.NoLeader {
			return noTarget
		}
		return n.ask(budget.RisksCommitted, nil)
	}, func() {
		p := n.PartitionByName(name)
		f.key, n.unclean.current = view.KeyOf(p), f
		if f.IsDeposed {
			f.depose(n, n.Broker(p.Leader), p.LeaderEpoch)
		} else {
			f.leaveBehind(n, n.Broker(p.ISR[n.random(len(p.ISR), f, 1)]))
		}
	})
}

// leaveBehind kills the replica, and kills the others once they have continued without it.
func (f *UncleanElection) leaveBehind(n *Nemesis, stale *machine.Broker) {
	n.crashDuringIO(stale, Restart{Down: uncleanStepTimeout + f.Lag}, 0)
	f.await(n, func(p *metadata.Partition) bool {
		if p.IsInISROrELR(stale.ID) {
			return false
		}
		n.UncleanElectionUntil = n.UncleanElectionUntil.Add(f.Lag)
		n.After(f.Lag, func() { f.killMembers(n, stale) })
		return true
	})
}

// depose is leaveBehind for the leader of the epoch, which keeps appending until it is replaced.
func (f *UncleanElection) depose(n *Nemesis, leader *machine.Broker, epoch int32) {
	untilFenced := n.Config().Duration("broker.session.timeout.ms") + time.Second
	(&Partition{Peers: plan.FromBrokers, For: untilFenced}).inject(n, leader)
	f.await(n, func(p *metadata.Partition) bool {
		if p.IsInISROrELR(leader.ID) {
			return false
		}
		n.crashDuringIO(leader, Restart{Down: uncleanStepTimeout + f.Lag}, 0)
		lagEnd := n.Now().Add(min(f.Lag, uncleanStepTimeout-time.Second))
		f.await(n, func(*metadata.Partition) bool {
			isDue := n.Now() >= lagEnd || n.checks.Tiering.HasObjectAfter(f.key, epoch)
			if isDue {
				f.killMembers(n, leader)
			}
			return isDue
		})
		return true
	})
}

// await polls step until it returns true, or uncleanStepTimeout has passed.
func (f *UncleanElection) await(n *Nemesis, step func(*metadata.Partition) bool) {
	n.UncleanElectionUntil = n.Now().Add(uncleanStepTimeout)
	var poll func()
	poll = func() {
		p := n.Partition(f.key)
		isActive := n.unclean.current == f && !n.Healed && n.Now() < n.UncleanElectionUntil
		if isActive && p != nil && !step(p) {
			n.After(pollInterval, poll)
		}
	}
	poll()
}

// killMembers kills the ISR and the ELR, restarts the stale replica, and requests the election.
func (f *UncleanElection) killMembers(n *Nemesis, stale *machine.Broker) {
	p := n.Partition(f.key)
	if n.Healed || p == nil {
		return
	}
	n.restartAfter(stale, 0)
	survivors := slices.DeleteFunc(n.Voters(), func(v *view.Broker) bool { return p.IsInISROrELR(v.ID) })
	if len(survivors) <= len(n.Voters())/2 {
		return // no controller would remain
	}
	for _, id := range slices.Concat(p.ISR, p.ELR) {
		n.crashDuringIO(n.Broker(id), Restart{Down: uncleanStepTimeout}, 0)
	}
	f.await(n, func(p *metadata.Partition) bool {
		isDue := n.Now().Sub(f.requestedAt) > time.Second && p.Leader == metadata.NoLeader
		hasCandidate := slices.ContainsFunc(p.Replicas, func(id int32) bool { return !n.IsFenced(id) })
		if isDue && hasCandidate && n.budget.Check(budget.Effect{Harm: budget.DropsCommitted, Partition: partitionName(p)}) == "" {
			f.requestedAt = n.Now()
			n.unclean.requests[f.key] = uncleanRequests{n.unclean.requests[f.key].count + 1, p.LeaderEpoch}
			n.Admin().ElectUnclean(partitionName(p))
		}
		return false // AccountForUncleanElection ends the step
	})
}

// AccountForUncleanElection lowers the guarantee if p is the result of a requested unclean election.
func (n *Nemesis) AccountForUncleanElection(p *metadata.Partition) {
	f, key, name := n.unclean.current, view.KeyOf(p), partitionName(p)
	requests := n.unclean.requests[key]
	if requests.count == 0 || p.Leader == metadata.NoLeader || p.LeaderEpoch <= requests.leaderEpoch {
		return
	}
	isAwaited := f != nil && f.requestedAt != 0 && f.key == key
	if isAwaited {
		n.unclean.current, n.UncleanElectionUntil = nil, 0
	}
	if !p.Recovering {
		return // a member returned first
	}
	n.unclean.requests[key] = uncleanRequests{requests.count - 1, p.LeaderEpoch}
	known, end := n.checks.Ledger.End(name), n.checks.ForgetUnelected(p)
	n.RecordsLost(name, end)
	if end < known {
		n.Probe("unclean-election-lost-records")
		if n.HasStore {
			n.Probe("unclean-election-tiered")
		}
	}
	n.Tracef("%s loses the offsets from %d in an unclean election", name, end)
	for _, b := range n.Brokers {
		if !b.Alive() {
			n.ReplacedUncleanlyAt[b.Address] = n.Now()
			if isAwaited {
				n.restartAfter(b, f.Down)
			}
		}
	}
}
