package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// Procedure is an operator who runs the steps of a procedure from docs/OPERATING.md. The operator is
// impatient: it takes the next step when the last has taken effect, or after Patience. In the end it
// starts the broker and makes it a voter again, so that the run's later phases have all nodes.
type Procedure struct {
	Header
	Down     time.Duration
	Name     string        `plan:"Subkind"` // one of plan.Procedures
	Patience time.Duration `plan:"For"`
	// Steps is after how many steps the operator abandons the procedure. With fewer than
	// plan.MaxProcedureSteps, it interrupts recover-quorum once.
	Steps   int  `plan:"Number"`
	Repeats bool `plan:"Flag"` // the operator takes each step twice
}

// Effect implements Fault.
func (f *Procedure) Effect() Effect {
	return Effect{Harm: budget.NeedsDirectories | budget.MovesReplicas | budget.EndsProcess, Needs: SeveralBrokers}
}

// inject reserves the faults whose budgets rely on a broker's registration and on the voters.
func (f *Procedure) inject(n *Nemesis, _ *machine.Broker) {
	var a action = &quorumRecovery{Procedure: f}
	if f.Name == plan.Decommission || f.Name == plan.Unregister {
		a = &removal{Procedure: f}
	}
	n.operate(f, a, budget.TakesDirectory)
}

// removal is a Procedure that removes a broker.
type removal struct {
	*Procedure
	remaining []removalStep // starting with the current one
	deadline  task.Instant  // of the current step; 0 if it has not begun
	outcome   string        // the coverage probe for the end
	wasVoter  bool
}

type removalStep struct {
	name   string
	run    func(*machine.Broker)
	isDone func(*machine.Broker) bool
}

func (r *removal) begin(n *Nemesis) budget.Reason {
	if reason := n.ask(budget.NeedsDirectories, nil); reason != "" || n.RegisteredEpoch(r.Broker) == 0 {
		return cmp.Or(reason, noTarget)
	}
	if r.Name == plan.Decommission {
		r.remaining, r.wasVoter = r.decommissionSteps(n), n.IsVoter(r.Broker)
	}
	isUnregistered := func(b *machine.Broker) bool { return n.RegisteredEpoch(b.ID) == 0 }
	r.remaining, r.outcome = append(r.remaining, removalStep{"unregisters", n.unregister, isUnregistered}), "procedure-"+r.Name
	if r.Steps < len(r.remaining) {
		r.remaining, r.outcome = r.remaining[:r.Steps], "procedure-interrupted"
	}
	return ""
}

// decommissionSteps returns the steps before the broker is unregistered.
func (r *removal) decommissionSteps(n *Nemesis) []removalStep {
	isDrained := func(b *machine.Broker) bool {
		return !n.AnyPartition(func(p *metadata.Partition) bool { return isDrainable(p) && slices.Contains(p.Replicas, b.ID) })
	}
	removeVoter := func(b *machine.Broker) { n.changeVoter(b, false) }
	stop := func(b *machine.Broker) { // for the rest of the procedure, unless another fault restarts it
		if !b.Stopping {
			n.Stop(b, r.ID, Restart{Down: r.Patience + r.Down + time.Millisecond})
		}
	}
	return []removalStep{
		{"drains", n.drain, isDrained},
		{"removes as a voter", removeVoter, func(b *machine.Broker) bool { return !n.IsVoter(b.ID) || len(n.VoterSet) == 1 }},
		{"stops", stop, func(b *machine.Broker) bool { return !b.Alive() }},
	}
}

func (r *removal) step(n *Nemesis) string {
	b := n.Broker(r.Broker)
	for ; len(r.remaining) > 0 && !n.Healed; r.remaining, r.deadline = r.remaining[1:], 0 {
		step := r.remaining[0]
		if r.deadline == 0 {
			r.deadline = n.Now().Add(r.Patience + 1)
			n.traceOperator("%s: broker %d", step.name, b.ID)
			step.run(b)
		}
		if !step.isDone(b) && n.Now() < r.deadline {
			return fmt.Sprintf("it %s: broker %d", step.name, b.ID)
		}
		if r.Repeats {
			n.Probe("procedure-repeated")
			step.run(b)
		}
		if len(r.remaining) == 1 {
			n.Probe(r.outcome)
			n.restartAfter(b, r.Down)
		}
	}
	switch {
	case !b.Up || b.Stopping || n.RegisteredEpoch(b.ID) == 0:
		return fmt.Sprintf("broker %d is not registered again", b.ID)
	case r.wasVoter && n.IsVoterChangePending():
		return "a voter change is pending"
	case r.wasVoter:
		return n.restoreVoter(b)
	}
	return ""
}

// isDrainable reports whether the operator may reassign the partition.
func isDrainable(p *metadata.Partition) bool { return !client.IsAdministered(p.Topic) }

// drain moves the broker's replicas away, as `barnabas cluster reassign --drain` does. Where there
// are too few brokers, it lowers the replication factor, as that command advises.
func (n *Nemesis) drain(b *machine.Broker) {
	var others []controller.BrokerLoad
	for id, registered := range n.Image.Brokers.All {
		if id != b.ID {
			others = append(others, controller.BrokerLoad{Broker: id, Away: registered.Fenced})
		}
	}
	for p := range n.Partitions {
		if !isDrainable(p) || !slices.Contains(p.Target(), b.ID) || len(others) == 0 {
			continue
		}
		now := [][]int32{p.Target()}
		after := controller.NewPlacement(slices.Clone(others), now).Rebalance(now, min(len(now[0]), len(others)))[0]
		if len(after) > 0 {
			n.Admin().Reassign(partitionName(p), after)
		}
	}
}

func (n *Nemesis) unregister(b *machine.Broker) {
	n.Unregistered[b.ID] = true
	n.Admin().UnregisterBroker(b.ID)
}

// followUnregistration reports whether a broker that the operator has unregistered exits with the
// advice to restart it.
func (n *Nemesis) followUnregistration(b *machine.Broker, reason error) bool {
	if !n.Unregistered[b.ID] || !strings.Contains(reason.Error(), "it registers again if it is restarted") {
		return false
	}
	n.Probe("unregistered-broker-exited")
	return true
}
