package nemesis

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// VoterChange adds the broker to the voters or removes it, as `barnabas cluster voter` does.
type VoterChange struct {
	Header
	Change string `plan:"Subkind"` // plan.AddVoter or plan.RemoveVoter
}

// Effect implements Fault.
func (f *VoterChange) Effect() Effect {
	return Effect{Harm: budget.ChangesVoters, Disrupts: excuse.OtherFault, Needs: SeveralBrokers}
}

func (f *VoterChange) inject(n *Nemesis, b *machine.Broker) {
	n.vetoes(nameOf(f), n.changeVoter(b, f.Change == plan.AddVoter))
}

// How long after its request a voter change may still begin. The controller first waits for the
// previous change. For an addition, it waits no longer than the request's timeout.
const (
	addVoterTimeout    = 3 * time.Second
	removeVoterTimeout = 25 * time.Second
)

// changeVoter requests a change if it is applicable, unless the budget has a reason against it.
func (n *Nemesis) changeVoter(b *machine.Broker, add bool) budget.Reason {
	harm, probe, timeout, minVoters := budget.RemovesVoter, "voter-removed", removeVoterTimeout, 2
	if add {
		harm, probe, timeout, minVoters = budget.AddsVoter, "voter-added", 2*addVoterTimeout, 1
	}
	isCandidate := b.Up && n.Plan.IsVoter(int(b.ID)) && !b.DirectoryID.IsZero()
	if !isCandidate || n.IsVoter(b.ID) == add || len(n.VoterSet) < minVoters {
		return ""
	}
	if reason := n.ask(harm, b); reason != "" {
		return reason
	}
	n.Tracef("voter change requested for broker %d (add: %t)", b.ID, add)
	needsUpgrade := !n.VotersHaveDirectoryIDs()
	n.VoterChangeDeadline = n.Now().Add(2 * timeout) // the cluster may have to upgrade kraft.version first
	if !add && !needsUpgrade {
		// Twice a removal's timeout would keep a growing cluster from settling in time.
		n.VoterChangeDeadline = n.Now().Add(timeout)
	}
	n.Admin().ChangeVoters(n.voterRequest(b, add), needsUpgrade, timeout, func(code protocol.Error, responded bool) {
		n.Tracef("voter change for broker %d: responded: %t, %v", b.ID, responded, code)
		if responded && code == protocol.ErrNone {
			n.Probe(probe)
		}
		if responded && code != protocol.ErrRequestTimedOut { // after a timeout the change may still happen
			n.VoterChangeDeadline = 0
		}
	})
	return ""
}

func (n *Nemesis) voterRequest(b *machine.Broker, add bool) protocol.Message {
	if add {
		m := protocol.NewAddRaftVoterRequest()
		m.VoterId, m.VoterDirectoryId, m.TimeoutMs = b.ID, b.DirectoryID, int32(addVoterTimeout.Milliseconds())
		m.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: simworld.HostName(int(b.ID)), Port: simworld.ControllerPort}}
		return m
	}
	m, at := protocol.NewRemoveRaftVoterRequest(), slices.IndexFunc(n.VoterSet, func(v raft.Voter) bool { return v.ID == b.ID })
	m.VoterId, m.VoterDirectoryId = b.ID, n.VoterSet[at].Directory
	return m
}

// restoreVoter adds a node to the voters again, and describes what remains to be done for that.
func (n *Nemesis) restoreVoter(b *machine.Broker) string {
	n.changeVoter(b, true)
	if !n.IsVoter(b.ID) || !n.IsCurrentVoter(b.Broker) {
		return fmt.Sprintf("node %d is not a voter again", b.ID)
	}
	return ""
}
