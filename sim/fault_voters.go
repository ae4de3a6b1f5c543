package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/sim/simworld"
)

// Operators change who votes, one voter at a time, as `barnabas cluster voter` does.

// How long a change may begin after somebody has asked for it: the controller waits for the change before it, and when a voter is added only as
// long as it was told.
const (
	addVoterTimeout    = 3 * time.Second
	removeVoterTimeout = 25 * time.Second
)

// changeVoter has an operator add the broker to the voters, or remove it. He looks first whether all voters are there: with fewer of them the
// others may be no majority.
func (c *cluster) changeVoter(b *broker, add bool) {
	s := c.sim
	if c.inOutage || c.isVoterChangePending() || !b.up || !s.plan.Votes(int(b.id)) || c.isVoter(b) == add || len(c.voterSet) == 0 || b.directoryID.IsZero() {
		return
	}
	if !add && (len(c.voterSet) == 1 || !c.allVotersCurrent() || slices.ContainsFunc(c.voters(), func(v *broker) bool { return !v.up })) {
		return
	}
	var request protocol.Message
	probe, timeout := "voter-removed", removeVoterTimeout
	if add {
		probe, timeout = "voter-added", 2*addVoterTimeout
		m := protocol.NewAddRaftVoterRequest()
		m.VoterId, m.VoterDirectoryId, m.TimeoutMs = b.id, b.directoryID, int32(addVoterTimeout.Milliseconds())
		m.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: simworld.HostName(int(b.id)), Port: simworld.ControllerPort}}
		request = m
	} else {
		m := protocol.NewRemoveRaftVoterRequest()
		m.VoterId, m.VoterDirectoryId = b.id, c.voterSet[slices.IndexFunc(c.voterSet, func(v raft.Voter) bool { return v.ID == b.id })].Directory
		request = m
	}
	s.trace(func() string { return fmt.Sprintf("an operator changes voter %d, adds it: %t", b.id, add) })
	c.voterChangeDeadline = s.kernel.Now().Add(2 * timeout) // the cluster may have to learn first that voters can change
	c.admin().ChangeVoters(request, !c.votersHaveDirectoryIDs(), timeout, func(code protocol.Error, answered bool) {
		s.trace(func() string { return fmt.Sprintf("voter %d: answered: %t, %v", b.id, answered, code) })
		if answered && code == protocol.ErrNone {
			s.probe(probe)
		}
		if answered && code != protocol.ErrRequestTimedOut { // which may still be done
			c.voterChangeDeadline = 0
		}
	})
}
