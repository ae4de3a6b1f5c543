package sim

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
)

// The voter set is stored in the metadata log and can change. A voter is identified by its node ID
// and directory ID. A voter with a new disk is only an observer until the quorum has removed the
// old directory ID and added the new one. Meanwhile the quorum tolerates fewer failures.

// voters returns the brokers in the committed voter set, or the plan's voters before one is
// committed.
func (c *cluster) voters() (all []*broker) {
	for _, b := range c.sim.brokers {
		if c.isVoter(b) {
			all = append(all, b)
		}
	}
	return all
}

// isVoter reports whether the broker's node ID is in the voter set, regardless of its directory ID.
func (c *cluster) isVoter(b *broker) bool {
	if len(c.voterSet) == 0 {
		return c.sim.plan.Votes(int(b.id))
	}
	return slices.ContainsFunc(c.voterSet, func(v raft.Voter) bool { return v.ID == b.id })
}

// isRecentVoter also holds for a node that has just left the voter set. Its faults may have delayed
// the metadata that commits together with its removal.
func (c *cluster) isRecentVoter(b *broker) bool {
	at, wasVoter := c.lastVoterAt[b.id]
	return c.isVoter(b) || wasVoter && c.sim.kernel.Now().Sub(at) <= failureDetectionSlack
}

// votersHaveDirectoryIDs reports whether the committed voter set includes directory IDs.
func (c *cluster) votersHaveDirectoryIDs() bool {
	return len(c.voterSet) > 0 && !c.voterSet[0].Directory.IsZero()
}

// allVotersCurrent reports whether every voter can vote with its current disk.
func (c *cluster) allVotersCurrent() bool {
	return !slices.ContainsFunc(c.voters(), func(b *broker) bool { return !c.isCurrentVoter(b) })
}

func (c *cluster) isCurrentVoter(b *broker) bool {
	return !b.hasNewDisk && (!c.votersHaveDirectoryIDs() || slices.Contains(c.voterSet, raft.Voter{ID: b.id, Directory: b.directoryID}))
}

// applyVoterRecords updates the voter set from a committed batch. Before kraft.version=1, each
// epoch begins with a LeaderChangeMessage that lists the voters without directory IDs.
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
		for _, v := range c.voterSet {
			c.lastVoterAt[v.ID] = c.sim.kernel.Now()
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
		return q.End() > c.image.End && q.VoterCount() != len(c.voterSet)
	})
}

// auditVoters checks that a node whose metadata log is exactly the committed one has the committed
// voter set. Voters change one at a time, so a change that outlives its record alters their number.
func (c *cluster) auditVoters(b *broker) {
	if !b.up || b.process.Quorum().End() != c.image.End || b.process.Image().End != c.image.End {
		return
	}
	q := b.process.Quorum()
	if q.VoterCount() != len(c.voterSet) || q.KRaftVersion() > 0 != c.votersHaveDirectoryIDs() {
		c.sim.reportInternalViolation("MetadataAgree", fmt.Sprintf(
			"metadata at offset %d: broker %d has %d voters and kraft.version=%d, but the committed voters are %v",
			c.image.End, b.id, q.VoterCount(), q.KRaftVersion(), c.voterSet))
	}
}

// trackVoterTruncation hits a probe if the step has truncated a voter change. end is the new end of
// the metadata log.
func (b *broker) trackVoterTruncation(end record.Offset) {
	had, q := b.observed.hasUncommittedVoters, b.process.Quorum()
	b.observed.hasUncommittedVoters = q != nil && q.HasUncommittedVoters()
	if had && !b.observed.hasUncommittedVoters && end < b.observed.metadataEnd {
		b.sim.probe("voter-change-truncated")
	}
}
