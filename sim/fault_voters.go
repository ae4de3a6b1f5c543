package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/sim/simworld"
)

// Voters are added and removed one at a time, as `barnabas cluster voter` does.

// How long after its request a voter change may still begin. The controller first waits for the
// previous change. For an addition, it waits no longer than the request's timeout.
const (
	addVoterTimeout    = 3 * time.Second
	removeVoterTimeout = 25 * time.Second
)

// changeVoter adds the broker to the voters or removes it. A removal requires all voters to be up,
// because the remaining ones might otherwise lack a majority. It reports whether the change was
// applicable but had to be withheld.
func (c *cluster) changeVoter(b *broker, add bool) (vetoed bool) {
	s := c.sim
	if !b.Up || !s.Plan.Votes(int(b.ID)) || c.IsVoter(b.ID) == add || len(c.VoterSet) == 0 || b.DirectoryID.IsZero() || !add && len(c.VoterSet) == 1 {
		return false
	}
	if c.InOutage || c.isVoterChangePending() || !add && (!c.allVotersCurrent() || slices.ContainsFunc(c.voters(), func(v *broker) bool { return !v.Up })) {
		return true
	}
	var request protocol.Message
	probe, timeout := "voter-removed", removeVoterTimeout
	if add {
		probe, timeout = "voter-added", 2*addVoterTimeout
		m := protocol.NewAddRaftVoterRequest()
		m.VoterId, m.VoterDirectoryId, m.TimeoutMs = b.ID, b.DirectoryID, int32(addVoterTimeout.Milliseconds())
		m.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: simworld.HostName(int(b.ID)), Port: simworld.ControllerPort}}
		request = m
	} else {
		m := protocol.NewRemoveRaftVoterRequest()
		m.VoterId, m.VoterDirectoryId = b.ID, c.VoterSet[slices.IndexFunc(c.VoterSet, func(v raft.Voter) bool { return v.ID == b.ID })].Directory
		request = m
	}
	s.trace(func() string { return fmt.Sprintf("voter change requested for broker %d (add: %t)", b.ID, add) })
	needsUpgrade := !c.VotersHaveDirectoryIDs()
	c.voterChangeDeadline = s.kernel.Now().Add(2 * timeout) // the cluster may have to upgrade kraft.version first
	if !add && !needsUpgrade {
		// Twice a removal's timeout would keep a growing cluster from settling in time.
		c.voterChangeDeadline = s.kernel.Now().Add(timeout)
	}
	c.admin().ChangeVoters(request, needsUpgrade, timeout, func(code protocol.Error, answered bool) {
		s.trace(func() string {
			return fmt.Sprintf("voter change for broker %d: responded: %t, %v", b.ID, answered, code)
		})
		if answered && code == protocol.ErrNone {
			s.probe(probe)
		}
		if answered && code != protocol.ErrRequestTimedOut { // after a timeout the change may still happen
			c.voterChangeDeadline = 0
		}
	})
	return false
}
