package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// Mistake is an operator who restarts the broker in a wrong environment or, without a broker, as many
// nodes as the guarantees allow. The operator later corrects and restarts them one by one. The checkers
// keep using the correct configs and clock.
type Mistake struct {
	Header
	Down, For time.Duration
	Variant   string `plan:"Subkind"` // one of plan.Mistakes
	Kills     bool   `plan:"Flag"`    // the operator kills processes instead of stopping them

	nodes []*mistakenNode
}

// mistakenNode is a node of a Mistake.
type mistakenNode struct {
	id          int32
	wasVoter    bool
	correctAt   task.Instant
	isCorrected bool
	endedStart  uint64 // the value of Broker.Starts for the last process that the operator has ended
	restarts    int
}

// expectedRestarts covers a node's mistake and one return to the wrong directory, each with its
// correction. Further restarts postpone no deadline, so that they cannot hide a livelock.
const expectedRestarts = 4

func (f *Mistake) environment() *environment { return environments[f.Variant] }

// Effect implements Fault.
func (f *Mistake) Effect() Effect {
	return Effect{Harm: budget.Misconfigures | budget.EndsProcess | f.environment().needs}
}

func (f *Mistake) inject(n *Nemesis, _ *machine.Broker) {
	reserved := budget.DuplicatesNode
	switch needs := f.environment().needs; {
	case needs&budget.NeedsDirectories != 0:
		reserved = budget.TakesDirectory
	case needs&budget.NeedsPeers != 0:
		reserved |= budget.FillsDisk
	}
	n.operate(f, f, reserved)
}

func (f *Mistake) begin(n *Nemesis) budget.Reason {
	e := f.environment()
	if reason := n.ask(e.needsIn(n), nil); reason != "" || !n.IsCluster() && !e.appliesAlone {
		return cmp.Or(reason, noTarget)
	}
	nodes := f.chooseNodes(n)
	isUncovered := func(b *machine.Broker) bool { return e.appliesTo != nil && !e.appliesTo(n.Cluster, b) }
	if len(nodes) == 0 || slices.ContainsFunc(nodes, isUncovered) {
		return noTarget
	}
	for _, b := range nodes {
		after := f.Down + f.For
		if f.Broker == 0 {
			after += n.randomDelay(f.For, f, uint64(b.ID))
		}
		f.nodes = append(f.nodes, &mistakenNode{id: b.ID, wasVoter: n.IsVoter(b.ID), correctAt: n.Now().Add(after)})
		n.traceOperator("makes the mistake %s on node %d", f.Variant, b.ID)
		n.operator.environments[b.ID] = e
	}
	if len(nodes) > 1 {
		n.Probe("mistake-on-several-nodes")
	}
	return ""
}

func (f *Mistake) chooseNodes(n *Nemesis) []*machine.Broker {
	e, nodes := f.environment(), slices.Clone(n.Brokers)
	switch {
	case f.Broker != 0:
		nodes = []*machine.Broker{n.Broker(f.Broker)}
	case e.needs == budget.NeedsPeers: // what all replicas share takes effect (rule S28)
		nodes = nodes[n.random(len(nodes), f, 0):][:1]
	}
	// Unless one voter keeps its directory, the others found another cluster.
	if voters := n.Voters(); e.hasOtherPath && !e.foundsCluster && (f.Broker == 0 || len(voters) == 1) {
		spared := voters[n.random(len(voters), f, 0)]
		nodes = slices.DeleteFunc(nodes, func(b *machine.Broker) bool { return b.Broker == spared })
	}
	return nodes
}

func (f *Mistake) step(n *Nemesis) (pending string) {
	for _, node := range f.nodes {
		b := n.Broker(node.id)
		if !node.isCorrected && (n.Healed || n.Now() >= node.correctAt) {
			n.traceOperator("corrects node %d", node.id)
			node.isCorrected = true
			delete(n.operator.environments, node.id)
		}
		switch {
		case n.states[b].environment != n.operator.environments[node.id]:
			f.restart(n, node)
			pending = fmt.Sprintf("node %d has not restarted", node.id)
		case !node.isCorrected:
			pending = fmt.Sprintf("node %d is not corrected", node.id)
		}
		if n.states[b].environment != nil && f.Variant == plan.WrongStoreURL { // its remote reads fail
			b.RecordCause(excuse.StoreError, n.Now().Add(pollInterval))
		}
	}
	if pending == "" && f.environment().hasOtherPath {
		pending = f.reconcileDirectories(n)
	}
	if pending == "" {
		n.Probe("mistake-corrected")
	}
	return pending
}

// restart ends the node's process, once the budget allows it.
func (f *Mistake) restart(n *Nemesis, node *mistakenNode) {
	b, r := n.Broker(node.id), Restart{Down: f.Down}
	if !b.Alive() || b.Stopping || node.endedStart == b.Starts || n.ask(budget.EndsProcess, b) != "" {
		return
	}
	node.endedStart = b.Starts
	node.restarts++
	if node.restarts <= expectedRestarts {
		n.operator.lastRestart = n.Now()
	}
	if n.Healed {
		r.Down = 0
	}
	if b.Up && !f.Kills {
		n.shutDown(b, f.ID, r)
	} else {
		n.Crash(b, r)
	}
}

// followRefusal corrects a node that refuses to start with the advice that its mistake calls for,
// and reports whether it has.
func (n *Nemesis) followRefusal(b *machine.Broker, reason error) bool {
	e := n.states[b].environment
	if e == nil {
		return false
	}
	advice := e.refusal
	if n.obligations.HasDamage(func(d *budget.Damage) bool { return d.Broker == b.Broker && d.Key == view.MetadataKey }) {
		advice = cmp.Or(advice, e.repairRefusal)
	}
	if advice == "" || !strings.Contains(reason.Error(), advice) {
		return false
	}
	for _, node := range n.operator.action.(*Mistake).nodes {
		if node.id == b.ID {
			node.correctAt = n.Now()
		}
	}
	n.Probe("mistake-refused")
	return true
}
