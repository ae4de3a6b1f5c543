package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// A procedure is a list of steps from docs/OPERATING.md. The operator is impatient: it takes the next
// step when the last has taken effect, or after Fault.For. It may repeat each step, or abandon the
// procedure. In the end it starts the broker and makes it a voter again, so that the run's later
// phases have all nodes.

// procedureStep is one step of a procedure on a broker.
type procedureStep struct {
	name   string
	run    func(p *procedure, b *broker)
	isDone func(p *procedure, b *broker) bool
}

var (
	drainStep = procedureStep{"drains", (*procedure).drain, func(p *procedure, b *broker) bool {
		return !p.AnyPartition(func(q *metadata.Partition) bool { return isDrainable(q) && slices.Contains(q.Replicas, b.ID) })
	}}
	removeVoterStep = procedureStep{
		"removes as a voter",
		func(p *procedure, b *broker) { p.changeVoter(b, false) },
		func(p *procedure, b *broker) bool { return !p.IsVoter(b.ID) || len(p.VoterSet) == 1 },
	}
	stopStep = procedureStep{
		"stops",
		(*procedure).stop,
		func(_ *procedure, b *broker) bool { return !b.node.Alive() },
	}
	unregisterStep = procedureStep{
		"unregisters",
		(*procedure).unregister,
		func(p *procedure, b *broker) bool { return p.RegisteredEpoch(b.ID) == 0 },
	}
)

// procedure is a plan.Procedure in progress.
type procedure struct {
	*cluster
	fault    *plan.Fault
	steps    []procedureStep // those that remain, starting with the current one
	deadline task.Instant    // of the current step; 0 if it has not begun
	outcome  string          // the coverage probe for the end
	wasVoter bool
}

// newProcedure returns nil if the fault's procedure cannot begin now.
func (c *cluster) newProcedure(f *plan.Fault) action {
	if c.RegisteredEpoch(f.Broker) == 0 || !c.sim.hasIntactDirectories() {
		return nil
	}
	p := &procedure{cluster: c, fault: f, steps: []procedureStep{unregisterStep}, outcome: "procedure-" + f.How}
	if f.How == plan.Decommission {
		p.steps, p.wasVoter = []procedureStep{drainStep, removeVoterStep, stopStep, unregisterStep}, c.IsVoter(f.Broker)
	}
	if int(f.Number) < len(p.steps) {
		p.steps, p.outcome = p.steps[:f.Number], "procedure-interrupted"
	}
	return p
}

// withholds covers the faults whose budgets rely on a broker's registration.
func (p *procedure) withholds(kind plan.Kind) bool { return planinfo.MayTakeDirectory(kind) }

func (p *procedure) step() string {
	s, b := p.sim, p.sim.broker(p.fault.Broker)
	for ; len(p.steps) > 0 && !s.Healed; p.steps, p.deadline = p.steps[1:], 0 {
		step := p.steps[0]
		if p.deadline == 0 {
			p.deadline = s.kernel.Now().Add(p.fault.For + 1)
			s.traceOperator("%s: broker %d", step.name, b.ID)
			step.run(p, b)
		}
		if !step.isDone(p, b) && s.kernel.Now() < p.deadline {
			return fmt.Sprintf("it %s: broker %d", step.name, b.ID)
		}
		if p.fault.Flag {
			s.probe("procedure-repeated")
			step.run(p, b)
		}
		if len(p.steps) == 1 {
			s.probe(p.outcome)
			s.restartAfter(b, p.fault.Down)
		}
	}
	switch {
	case !b.Up || b.Stopping || p.RegisteredEpoch(b.ID) == 0:
		return fmt.Sprintf("broker %d is not registered again", b.ID)
	case p.wasVoter && p.isVoterChangePending():
		return "a voter change is pending"
	case p.wasVoter:
		return p.restoreVoter(b)
	}
	return ""
}

// isDrainable reports whether the operator may reassign the partition.
func isDrainable(p *metadata.Partition) bool { return !client.IsAdministered(p.Topic) }

// drain moves the broker's replicas away, as `barnabas cluster reassign --drain` does. Where there
// are too few brokers, it lowers the replication factor, as that command advises.
func (p *procedure) drain(b *broker) {
	var others []controller.BrokerLoad
	for id, registered := range p.Image.Brokers.All {
		if id != b.ID {
			others = append(others, controller.BrokerLoad{Broker: id, Away: registered.Fenced})
		}
	}
	for q := range p.Partitions {
		if !isDrainable(q) || !slices.Contains(q.Target(), b.ID) || len(others) == 0 {
			continue
		}
		now := [][]int32{q.Target()}
		after := controller.NewPlacement(slices.Clone(others), now).Rebalance(now, min(len(now[0]), len(others)))[0]
		if len(after) > 0 {
			p.admin().Reassign(ledger.Partition{Topic: q.Topic, Index: q.ID}, after)
		}
	}
}

// stop keeps the broker down for the rest of the procedure, unless another fault restarts it.
func (p *procedure) stop(b *broker) {
	if !b.Stopping {
		p.sim.stop(b, &plan.Fault{ID: p.fault.ID, Down: p.fault.For + p.fault.Down + time.Millisecond})
	}
}

func (p *procedure) unregister(b *broker) {
	p.sim.operator.unregistered[b.ID] = true
	p.admin().UnregisterBroker(b.ID)
}

// followUnregistration reports whether a broker that the operator has unregistered exits with the
// advice to restart it.
func (s *simulation) followUnregistration(b *broker, reason error) bool {
	if !s.operator.unregistered[b.ID] || !strings.Contains(reason.Error(), "it registers again if it is restarted") {
		return false
	}
	s.probe("unregistered-broker-exited")
	return true
}
