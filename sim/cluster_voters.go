package sim

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
)

// Who votes stands in the metadata log, and changes. A voter counts with the data folder that the log names. One that has a new disk only follows,
// until the others have removed the lost folder and added the new one. Until then they can do without fewer of them.

// voters returns the brokers that elect the controller: those that the log names, or before it begins those of the plan.
func (c *cluster) voters() (all []*broker) {
	for _, b := range c.sim.brokers {
		if c.isVoter(b) {
			all = append(all, b)
		}
	}
	return all
}

// isVoter says whether the broker is one of them, with whatever disk.
func (c *cluster) isVoter(b *broker) bool {
	if len(c.voterSet) == 0 {
		return c.sim.plan.Votes(int(b.id))
	}
	return slices.ContainsFunc(c.voterSet, func(v raft.Voter) bool { return v.ID == b.id })
}

// votersHaveDirectoryIDs says whether the log names the folders of voters.
func (c *cluster) votersHaveDirectoryIDs() bool {
	return len(c.voterSet) > 0 && !c.voterSet[0].Directory.IsZero()
}

// allVotersCurrent says whether all of them vote, with the disks that they have now.
func (c *cluster) allVotersCurrent() bool {
	return !slices.ContainsFunc(c.voters(), func(b *broker) bool { return !c.isCurrentVoter(b) })
}

func (c *cluster) isCurrentVoter(b *broker) bool {
	return !b.hasNewDisk && (!c.votersHaveDirectoryIDs() || slices.Contains(c.voterSet, raft.Voter{ID: b.id, Directory: b.directoryID}))
}

// applyVoterRecords learns from a committed batch who votes. Before kraft.version=1 each epoch begins with their ids, and no folders are named.
func (c *cluster) applyVoterRecords(batch []byte, h *record.Header) error {
	if !h.Attributes.IsControl() {
		return nil
	}
	return record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		kind, err := protocol.ControlType(r.Key)
		if err != nil || kind != protocol.ControlVotersRecord && (kind != protocol.ControlLeaderChangeMessage || c.votersHaveDirectoryIDs()) {
			return err
		}
		m, err := protocol.DecodeControl(kind, r.Value, 0)
		if err != nil {
			return err
		}
		c.voterSet = nil
		switch m := m.(type) {
		case *protocol.VotersRecord:
			for _, v := range m.Voters {
				c.voterSet = append(c.voterSet, raft.Voter{ID: v.VoterId, Directory: v.VoterDirectoryId})
			}
		case *protocol.LeaderChangeMessage:
			for _, v := range m.Voters {
				c.voterSet = append(c.voterSet, raft.Voter{ID: v.VoterId})
			}
		}
		return nil
	})
}

// isVoterChangePending says whether other voters may count soon than those that are committed.
func (c *cluster) isVoterChangePending() bool {
	return c.sim.kernel.Now() < c.voterChangeDeadline || slices.ContainsFunc(c.sim.brokers, func(b *broker) bool {
		return b.process != nil && b.process.Quorum() != nil && b.process.Image().End == c.image.End && b.process.Quorum().VoterCount() != len(c.voterSet)
	})
}
