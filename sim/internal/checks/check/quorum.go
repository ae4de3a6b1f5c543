package check

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/kernel"
)

// Quorum checks the metadata quorum: its leaders, and what they commit.
type Quorum struct {
	env            *Env
	batchHashes    map[record.Offset]uint64 // of each committed metadata batch, by base offset
	controllers    map[int32]processID      // the quorum leader of each epoch
	appendedVoters []appendedVoterSet       // voter sets that leaders have used and that are not committed
	nodes          perBroker[quorumNode]

	LastControllerChange task.Instant // when a node last became the active controller
}

// quorumNode is what has been observed of a node's current process.
type quorumNode struct {
	metadataEnd          record.Offset
	hadMetadata          bool          // metadataEnd has been above 0
	hasUncommittedVoters bool          // as of metadataEnd
	controllerEpoch      int32         // the latest epoch in which it led the metadata quorum
	committedAtElection  record.Offset // the metadata log's commit offset at the start of controllerEpoch
	metadataCurrentAt    task.Instant  // when it last had all committed metadata

	committed record.Offset // its commit offset as the leader
	voters    []raft.Voter  // its voter set then, if that was not committed yet
}

// appendedVoterSet is a voter set that a leader of the metadata quorum has appended. It takes effect
// before it is committed, also for earlier records (rule S22).
type appendedVoterSet struct {
	voters []raft.Voter
	end    record.Offset // the highest log end offset of a leader with this voter set
}

func newQuorum(e *Env) *Quorum {
	return &Quorum{env: e, batchHashes: make(map[record.Offset]uint64), controllers: make(map[int32]processID)}
}

func (c *Quorum) onStart(b *view.Broker) { *c.nodes.of(b) = quorumNode{} }

// Batches returns the number of committed metadata batches.
func (c *Quorum) Batches() int { return len(c.batchHashes) }

// CheckCommit checks a metadata batch that the broker considers committed. It must either match the
// batch that was committed at its offset, or be the next one. isNext reports the latter.
func (c *Quorum) CheckCommit(b *view.Broker, batch []byte) (h record.Header, isNext bool) {
	h, err := record.ParseHeader(batch)
	if err != nil {
		c.env.reportQuorumf("CommittedMetadata", "broker %d committed an invalid metadata batch: %v",
			violation.Node(b.ID), err)
		return h, false
	}
	hash := kernel.HashBytes(batch)
	known, ok := c.batchHashes[h.BaseOffset]
	if isNext = !ok && h.BaseOffset == c.env.Image.End; isNext {
		c.batchHashes[h.BaseOffset] = hash
	} else if !ok || known != hash {
		c.env.reportQuorumf("CommittedMetadata", "broker %d committed metadata at offset %d in epoch %d that conflicts with the metadata already committed up to %d",
			violation.Node(b.ID), h.BaseOffset, h.LeaderEpoch, c.env.Image.End)
	}
	return h, isNext
}

// CheckClone checks that a broker keeps the registration with the epoch while its clone is running.
func (c *Quorum) CheckClone(id int32, epoch int64) {
	if registered, ok := c.env.Image.Brokers.Get(id); ok && registered.Epoch != epoch {
		c.env.reportQuorumf("CloneRegistered", "a copy of broker %d was registered with broker epoch %d while the original, with epoch %d, was running",
			violation.Node(id), registered.Epoch, epoch)
	}
}

// Check checks the broker's role in the metadata quorum after a step.
func (c *Quorum) Check(b *view.Broker) {
	n, q, log := c.nodes.of(b), b.Process.Quorum(), b.Log(view.MetadataKey)
	if b.Process.Image().End == c.env.Image.End {
		n.metadataCurrentAt = c.env.Now()
	}
	if log == nil {
		return
	}
	hadUncommittedVoters := n.hasUncommittedVoters
	n.hasUncommittedVoters = q != nil && q.HasUncommittedVoters()
	if log.End() < n.metadataEnd { // a follower may truncate uncommitted records
		c.env.Obligations.Retract(b, view.MetadataKey, log.End())
		if hadUncommittedVoters && !n.hasUncommittedVoters {
			c.env.Probe("voter-change-truncated")
		}
	}
	n.metadataEnd = log.End()
	c.env.Obligations.Promise(b, view.MetadataKey, log.DurableEnd())
	n.hadMetadata = n.hadMetadata || log.End() > 0
	if q != nil && q.Leader() == b.ID {
		c.checkLeader(b, q, n)
	}
}

// hasLostMetadata reports whether the node's process has never had a metadata record, on a disk from
// which a fault has taken data, or because it was killed before its first fetch.
func (c *Quorum) hasLostMetadata(b *view.Broker) bool {
	isFaulty := b.LostAckedData || b.MayHaveLostBytes() || b.HasNewDisk || b.Starts > 1
	return isFaulty && !c.nodes.of(b).hadMetadata && c.env.Obligations.DurableEnd(b, view.MetadataKey) == 0
}

// checkLeader checks that an epoch has one leader, and that it does not advance the commit offset
// until a record of its own epoch is committed. The next leader may lack older records even if a
// majority has them.
func (c *Quorum) checkLeader(b *view.Broker, q *quorum.Quorum, n *quorumNode) {
	epoch, now := q.Epoch(), processID{b.ID, b.Starts}
	if before, ok := c.controllers[epoch]; !ok {
		c.LastControllerChange = c.env.Now()
	} else if before != now {
		c.env.reportQuorumf("OneController", "broker %d leads the metadata quorum in epoch %d, which another process of broker %d already led",
			violation.Node(b.ID), epoch, before.broker)
	}
	c.controllers[epoch] = now
	c.trackAppendedVoters(q)
	c.checkCommitDuringVoterChange(b, q, n)
	if committed, isEstablished := q.Committed(); n.controllerEpoch != epoch {
		n.controllerEpoch, n.committedAtElection = epoch, committed
	} else if committed > n.committedAtElection && !isEstablished {
		c.env.reportQuorumf("CommittedByMajority", "broker %d leads the metadata quorum in epoch %d and advanced the commit offset to %d (from %d) before committing a record of that epoch",
			violation.Node(b.ID), epoch, committed, n.committedAtElection)
	}
}

// checkCommitDuringVoterChange checks that a leader commits only by the voter set that it has appended
// (rule S22). CheckMajority also accepts the previous set, since it does not know when the leader
// committed.
func (c *Quorum) checkCommitDuringVoterChange(b *view.Broker, q *quorum.Quorum, n *quorumNode) {
	committed, _ := q.Committed()
	isSameTerm := n.controllerEpoch == q.Epoch() && n.voters != nil && slices.Equal(n.voters, q.VoterSet())
	if isSameTerm && committed > n.committed && !c.hasMajority(n.voters, committed) {
		c.env.reportQuorumf("CommittedByMajority", "broker %d committed metadata up to %d without a durable majority of its new voter set",
			violation.Node(b.ID), committed)
	}
	if n.committed, n.voters = committed, nil; q.HasUncommittedVoters() {
		n.voters = slices.Clone(q.VoterSet())
	}
}

// MayHaveRepeated implements access.SASLUserPlan.MayHaveRepeated. A broker forwards a request again
// only after NOT_CONTROLLER, so the controller must have changed, and the deletion committed.
func (c *Quorum) MayHaveRepeated(deletion protocol.ScramCredentialDeletion, since task.Instant) bool {
	if !c.env.IsCluster() || c.LastControllerChange < since {
		return false
	}
	_, exists := c.env.Image.Auxiliary.Credential(security.Scram(deletion.Mechanism), deletion.Name)
	return !exists
}

// metadataCurrentAt implements client.Hooks.MetadataCurrentAt.
func (c *Quorum) metadataCurrentAt(address string) task.Instant {
	b := c.env.BrokerAt(address)
	b = cmp.Or(c.env.ZombieOf(b.ID), b) // the zombie may be the process that responds
	if b.Process != nil && b.Process.Image().End == c.env.Image.End {
		return c.env.Now()
	}
	return c.nodes.of(b).metadataCurrentAt
}

// trackAppendedVoters records the voter set of a quorum leader if it is not the committed one.
func (c *Quorum) trackAppendedVoters(q *quorum.Quorum) {
	c.appendedVoters = slices.DeleteFunc(c.appendedVoters, func(s appendedVoterSet) bool { return s.end < c.env.Image.End })
	voters := q.VoterSet()
	if slices.Equal(voters, c.env.VoterSet) {
		return
	}
	if i := slices.IndexFunc(c.appendedVoters, func(s appendedVoterSet) bool { return slices.Equal(s.voters, voters) }); i >= 0 {
		c.appendedVoters[i].end = max(c.appendedVoters[i].end, q.End())
	} else {
		c.appendedVoters = append(c.appendedVoters, appendedVoterSet{slices.Clone(voters), q.End()})
	}
}

// CheckMajority checks that the metadata that a broker has committed up to end is durable on a
// majority of the voters.
func (c *Quorum) CheckMajority(by *view.Broker, end record.Offset) {
	// A leader can append a voter set and commit with it in one step.
	if q := by.Process.Quorum(); q != nil && q.Leader() == by.ID {
		c.trackAppendedVoters(q)
	}
	if c.isOnMajority(end) {
		return
	}
	ends := ""
	for _, v := range c.committedVoters() {
		ends += fmt.Sprintf(" %d:%d", v.ID, c.voterDurableEnd(v))
	}
	c.env.reportQuorumf("CommittedByMajority", "broker %d committed metadata up to %d without a durable majority; durable end offsets by voter:%s",
		violation.Node(by.ID), end, ends)
}

// isOnMajority reports whether the metadata up to end is durable on a majority of the committed
// voter set, or of an appended one that differs from it by at most one node.
func (c *Quorum) isOnMajority(end record.Offset) bool {
	committed := c.committedVoters()
	return c.hasMajority(committed, end) || slices.ContainsFunc(c.appendedVoters, func(s appendedVoterSet) bool {
		return s.end >= end && countMissing(s.voters, committed)+countMissing(committed, s.voters) <= 1 && c.hasMajority(s.voters, end)
	})
}

func (c *Quorum) hasMajority(voters []raft.Voter, end record.Offset) bool {
	have := 0
	for _, v := range voters {
		if c.voterDurableEnd(v) >= end {
			have++
		}
	}
	return have > len(voters)/2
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
func (c *Quorum) committedVoters() (all []raft.Voter) {
	if len(c.env.VoterSet) > 0 {
		return c.env.VoterSet
	}
	for _, b := range c.env.Brokers {
		if c.env.IsVoter(b.ID) {
			all = append(all, raft.Voter{ID: b.ID})
		}
	}
	return all
}

// voterDurableEnd returns the durable end of a voter's metadata log. While a replacement is only an
// observer, the voter is the zombie or the lost disk. What it has acknowledged still counts, because
// it never votes again (rule S22). A voter without a directory ID is the node, with both its directories:
// a leader may commit what it acknowledged just before a start on the wrong one.
func (c *Quorum) voterDurableEnd(v raft.Voter) record.Offset {
	b := c.env.Broker(v.ID)
	switch i := slices.IndexFunc(c.env.Zombies, func(z *view.Broker) bool { return z.ID == v.ID && z.DirectoryID == v.Directory }); {
	case v.Directory.IsZero() && b.Unmounted != nil:
		return max(b.LostMetadataEnd, c.env.Obligations.DurableEnd(b, view.MetadataKey))
	case v.Directory.IsZero():
	case i >= 0:
		b = c.env.Zombies[i]
	case v.Directory == b.LostDirectory:
		return b.LostMetadataEnd
	}
	return c.env.Obligations.DurableEnd(b, view.MetadataKey)
}

// CheckConverged checks that all brokers of a cluster end up with the same metadata, whether they
// replayed records or loaded a snapshot.
func (c *Quorum) CheckConverged() {
	if !c.env.IsCluster() {
		return
	}
	want := encodeImage(c.env.Image)
	for _, b := range c.env.Brokers {
		if b.Process == nil || b.Process.Image().End != c.env.Image.End {
			continue // lag is checked elsewhere
		}
		if got := encodeImage(b.Process.Image()); !slices.Equal(got, want) {
			at := 0
			for at < min(len(got), len(want)) && got[at] == want[at] {
				at++
			}
			c.env.reportQuorumf("MetadataAgree", "metadata image at offset %d: broker %d has %d records, want %d; record %d differs",
				c.env.Image.End, violation.Node(b.ID), len(got), len(want), at)
		}
	}
}

// encodeImage returns the encoded records of the image.
func encodeImage(image *metadata.Image) (all []string) {
	for _, r := range image.Records() {
		p, err := protocol.AppendRecord(nil, r)
		if err != nil {
			panic(err) // the records were decoded from this format
		}
		all = append(all, string(p))
	}
	return all
}
