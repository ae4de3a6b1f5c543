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
	addPatience    = 3 * time.Second
	removePatience = 25 * time.Second
)

// changeVoter has an operator add the broker to the voters, or remove it. He looks first whether all voters are there: with fewer of them the
// others may be no majority.
func (c *cluster) changeVoter(b *broker, add bool) {
	w := c.world
	if c.holds || c.isChanging() || !b.up || !w.plan.Votes(int(b.id)) || c.votes(b) == add || len(c.seats) == 0 || b.folder.IsZero() {
		return
	}
	if !add && (len(c.seats) == 1 || !c.haveSeats() || slices.ContainsFunc(c.voters(), func(v *broker) bool { return !v.up })) {
		return
	}
	var request protocol.Message
	mark, patience := "voter-removed", removePatience
	if add {
		mark, patience = "voter-added", 2*addPatience
		m := protocol.NewAddRaftVoterRequest()
		m.VoterId, m.VoterDirectoryId, m.TimeoutMs = b.id, b.folder, int32(addPatience.Milliseconds())
		m.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: simworld.HostName(int(b.id)), Port: simworld.MeetingPort}}
		request = m
	} else {
		m := protocol.NewRemoveRaftVoterRequest()
		m.VoterId, m.VoterDirectoryId = b.id, c.seats[slices.IndexFunc(c.seats, func(v raft.Voter) bool { return v.ID == b.id })].Directory
		request = m
	}
	w.trace(func() string { return fmt.Sprintf("an operator changes voter %d, adds it: %t", b.id, add) })
	c.asked = w.kernel.Now().Add(2 * patience) // the cluster may have to learn first that voters can change
	c.administrator().ChangeVoters(request, !c.areNamed(), patience, func(code protocol.Error, answered bool) {
		w.trace(func() string { return fmt.Sprintf("voter %d: answered: %t, %v", b.id, answered, code) })
		if answered && code == protocol.ErrNone {
			w.sometimes(mark)
		}
		if answered && code != protocol.ErrRequestTimedOut { // which may still be done
			c.asked = 0
		}
	})
}
