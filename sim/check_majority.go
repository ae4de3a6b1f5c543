package sim

import (
	"fmt"
	"slices"

	"barnabas/core/quorum"
	"barnabas/core/raft"
	"barnabas/core/record"
)

// appendedVoterSet is a voter set that a leader of the metadata quorum has appended. It takes effect
// before it is committed, also for earlier records (rule S22).
type appendedVoterSet struct {
	voters []raft.Voter
	end    record.Offset // the highest log end offset of a leader with this voter set
}

// trackAppendedVoters records the voter set of a quorum leader if it is not the committed one.
func (c *cluster) trackAppendedVoters(q *quorum.Quorum) {
	c.appendedVoters = slices.DeleteFunc(c.appendedVoters, func(s appendedVoterSet) bool { return s.end < c.image.End })
	voters := q.VoterSet()
	if slices.Equal(voters, c.voterSet) {
		return
	}
	i := slices.IndexFunc(c.appendedVoters, func(s appendedVoterSet) bool { return slices.Equal(s.voters, voters) })
	if i < 0 {
		c.appendedVoters = append(c.appendedVoters, appendedVoterSet{slices.Clone(voters), q.End()})
		return
	}
	c.appendedVoters[i].end = max(c.appendedVoters[i].end, q.End())
}

// checkMajority checks that the metadata that a broker has committed up to end is durable on a
// majority of the voters.
func (c *cluster) checkMajority(by *broker, end record.Offset) {
	// A leader can append a voter set and commit with it in one step.
	if q := by.process.Quorum(); q != nil && q.Leader() == by.id {
		c.trackAppendedVoters(q)
	}
	if c.isOnMajority(end) {
		return
	}
	ends := ""
	for _, v := range c.committedVoters() {
		ends += fmt.Sprintf(" %d:%d", v.ID, c.voterDurableEnd(v))
	}
	c.sim.reportInternalViolation("CommittedByMajority", fmt.Sprintf(
		"broker %d committed metadata up to %d without a durable majority; durable end offsets by voter:%s", by.id, end, ends))
}

// isOnMajority reports whether the metadata up to end is durable on a majority of the committed
// voter set, or of an appended one that differs from it by at most one node.
func (c *cluster) isOnMajority(end record.Offset) bool {
	hasMajority := func(voters []raft.Voter) bool {
		have := 0
		for _, v := range voters {
			if c.voterDurableEnd(v) >= end {
				have++
			}
		}
		return have > len(voters)/2
	}
	committed := c.committedVoters()
	return hasMajority(committed) || slices.ContainsFunc(c.appendedVoters, func(s appendedVoterSet) bool {
		return s.end >= end && countMissing(s.voters, committed)+countMissing(committed, s.voters) <= 1 && hasMajority(s.voters)
	})
}

// countMissing returns the number of voters whose node ID is not in other.
func countMissing(voters, other []raft.Voter) (n int) {
	for _, v := range voters {
		if !slices.ContainsFunc(other, func(o raft.Voter) bool { return o.ID == v.ID }) {
			n++
		}
	}
	return n
}

// committedVoters returns the committed voter set, or the plan's voters before one is committed.
func (c *cluster) committedVoters() (all []raft.Voter) {
	if len(c.voterSet) > 0 {
		return c.voterSet
	}
	for _, b := range c.voters() {
		all = append(all, raft.Voter{ID: b.id})
	}
	return all
}

// voterDurableEnd returns the durable end of a voter's metadata log. While a replacement is only an
// observer, the voter is the zombie or the lost disk. What it has acknowledged still counts, because
// it never votes again (rule S22).
func (c *cluster) voterDurableEnd(v raft.Voter) record.Offset {
	b := c.sim.broker(v.ID)
	if v.Directory.IsZero() {
		return b.durableMetadataEnd()
	}
	for _, zombie := range c.sim.zombies {
		if zombie.id == v.ID && zombie.directoryID == v.Directory {
			return zombie.durableMetadataEnd()
		}
	}
	if v.Directory == b.lostDirectory {
		return b.lostMetadataEnd
	}
	return b.durableMetadataEnd()
}
