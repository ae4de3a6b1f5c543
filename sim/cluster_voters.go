package sim

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/sim/internal/check"
	"barnabas/sim/internal/view"
)

// The voter set is stored in the metadata log and can change. A voter is identified by its node ID
// and directory ID. A voter with a new disk is only an observer until the quorum has removed the
// old directory ID and added the new one. Meanwhile the quorum tolerates fewer failures.

// voters returns the brokers in the committed voter set, or the plan's voters before one is
// committed.
func (c *cluster) voters() (all []*broker) {
	for _, b := range c.sim.brokers {
		if c.IsVoter(b.ID) {
			all = append(all, b)
		}
	}
	return all
}

// isRecentVoter also holds for a node that has just left the voter set. Its faults may have delayed
// the metadata that commits together with its removal.
func (c *cluster) isRecentVoter(b *broker) bool {
	at, wasVoter := c.lastVoterAt[b.ID]
	return c.IsVoter(b.ID) || wasVoter && c.sim.kernel.Now().Sub(at) <= check.FailureDetectionSlack
}

// allVotersCurrent reports whether every voter can vote with its current disk.
func (c *cluster) allVotersCurrent() bool {
	return !slices.ContainsFunc(c.voters(), func(b *broker) bool { return !c.isCurrentVoter(b.Broker) })
}

func (c *cluster) isCurrentVoter(b *view.Broker) bool {
	return !b.HasNewDisk && (!c.VotersHaveDirectoryIDs() || slices.Contains(c.VoterSet, raft.Voter{ID: b.ID, Directory: b.DirectoryID}))
}

// applyVoterRecords updates the voter set from a committed batch. Before kraft.version=1, each
// epoch begins with a LeaderChangeMessage that lists the voters without directory IDs.
func (c *cluster) applyVoterRecords(batch []byte, h *record.Header) error {
	if !h.Attributes.IsControl() {
		return nil
	}
	return record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		kind, err := protocol.ControlType(r.Key)
		if err != nil || kind != protocol.ControlVotersRecord && (kind != protocol.ControlLeaderChangeMessage || c.VotersHaveDirectoryIDs()) {
			return err
		}
		m, err := protocol.DecodeControl(kind, r.Value, 0)
		if err != nil {
			return err
		}
		for _, v := range c.VoterSet {
			c.lastVoterAt[v.ID] = c.sim.kernel.Now()
		}
		c.VoterSet = nil
		switch m := m.(type) {
		case *protocol.VotersRecord:
			for _, v := range m.Voters {
				c.VoterSet = append(c.VoterSet, raft.Voter{ID: v.VoterId, Directory: v.VoterDirectoryId})
			}
		case *protocol.LeaderChangeMessage:
			for _, v := range m.Voters {
				c.VoterSet = append(c.VoterSet, raft.Voter{ID: v.VoterId})
			}
		}
		return nil
	})
}

// isVoterChangePending reports whether the voter set may soon differ from the committed one.
func (c *cluster) isVoterChangePending() bool {
	return c.sim.kernel.Now() < c.voterChangeDeadline || c.hasUncommittedVoterChange()
}

// hasUncommittedVoterChange reports whether a running node has a voter change beyond the committed
// log. A change applies as soon as it is appended, also after a restart.
func (c *cluster) hasUncommittedVoterChange() bool {
	return slices.ContainsFunc(c.sim.brokers, func(b *broker) bool {
		if b.process == nil || b.process.Quorum() == nil {
			return false
		}
		q := b.process.Quorum()
		return q.End() > c.Image.End && q.VoterCount() != len(c.VoterSet)
	})
}
