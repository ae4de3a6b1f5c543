package precondition

import (
	"cmp"
	"encoding/binary"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/view"
)

// This file checks the elections and voter changes of the metadata quorum (rules S9, S21 and S22).

// vote is a node's election state, as its journal stores it.
type vote struct {
	epoch, candidate int32
	isNewVoter       bool
}

func parseVote(state []byte) vote {
	if len(state) < raft.StateBytes {
		return vote{candidate: raft.NoVoter}
	}
	be := binary.BigEndian
	return vote{epoch: int32(be.Uint32(state[2:])), candidate: int32(be.Uint32(state[10:])), isNewVoter: be.Uint16(state) == 2}
}

// binds reports whether the state keeps the node from voting for another candidate in the epoch.
func (v vote) binds(epoch, candidate int32) bool {
	return v.epoch > epoch || v.epoch == epoch && v.candidate == candidate
}

// quorumState is what a process has received and done as a voter.
type quorumState struct {
	grantedIn int32 // the epoch of grants
	grants    []*wire.Peer
	ledEpoch  int32
	votersEnd record.Offset // of the last voter change that it has appended in ledEpoch

	candidates map[int32]candidate // the nodes whose votes or pre-votes it has received
}

// logPosition is the end of a metadata log. Its epoch is negative if only a snapshot has it.
type logPosition struct {
	epoch record.LeaderEpoch
	end   record.Offset
}

func positionOf(row *protocol.VoteRequestPartitionData) logPosition {
	return logPosition{record.LeaderEpoch(row.LastOffsetEpoch), record.Offset(row.LastOffset)}
}

func (l logPosition) compare(other logPosition) int {
	return cmp.Or(cmp.Compare(l.epoch, other.epoch), cmp.Compare(l.end, other.end))
}

func (p *Process) metadataPosition() logPosition {
	log := p.broker.Log(view.MetadataKey)
	if log == nil {
		return logPosition{epoch: -1}
	}
	return logPosition{log.Epochs().Latest(), log.End()}
}

// checkVoteChange checks a write of the election state.
func (p *Process) checkVoteChange(before, next vote) {
	hasOverflowed := next.epoch < 0
	keepsVote := next.epoch == before.epoch && (before.candidate == raft.NoVoter || next.candidate == before.candidate)
	if !p.require(unjustifiedQuorumStep, next.epoch > before.epoch || keepsVote || hasOverflowed) {
		p.reportf(unjustifiedQuorumStep, "replaces its vote for node %d in epoch %d by one for node %d in epoch %d",
			before.candidate, before.epoch, next.candidate, next.epoch)
	}
}

// checkCandidacy checks a Vote that this node sends.
func (p *Process) checkCandidacy(m *protocol.VoteRequest) {
	row, durable, own := &m.Topics[0].Partitions[0], p.journal.vote, p.metadataPosition()
	if !row.PreVote && !p.require(unjustifiedQuorumStep, durable.binds(row.ReplicaEpoch, p.broker.ID)) {
		p.reportf(unjustifiedQuorumStep, "requests votes in epoch %d before its own vote is synced (rule S9)", row.ReplicaEpoch)
	}
	if !row.PreVote {
		p.checkCandidacyOfCopy(row)
	}
	// A request waits for that sync, and a node that has found a leader meanwhile may have truncated its log.
	q := p.broker.Quorum()
	isCampaigning := q != nil && q.Epoch() == row.ReplicaEpoch && q.Leader() == raft.NoVoter
	claimsMore := row.LastOffset > int64(own.end) || own.epoch >= 0 && row.LastOffsetEpoch > int32(own.epoch)
	if isCampaigning && claimsMore {
		p.reportf(unjustifiedQuorumStep,
			"requests votes for a log that ends at offset %d in epoch %d, but its own ends at %d in epoch %d",
			row.LastOffset, row.LastOffsetEpoch, own.end, own.epoch)
	}
}

// checkVote checks a vote or pre-vote that this node grants. own is its log when the request started.
func (p *Process) checkVote(m *protocol.VoteRequest, response *protocol.VoteResponse, own logPosition) {
	if len(response.Topics) == 0 || !response.Topics[0].Partitions[0].VoteGranted {
		return
	}
	row, durable := &m.Topics[0].Partitions[0], p.journal.vote
	order := positionOf(row).compare(own)
	isOtherDirectory := !row.VoterDirectoryId.IsZero() && row.VoterDirectoryId != p.broker.Process.Directory().Identity.Directory
	reason := ""
	switch {
	case own.epoch >= 0 && order < 0:
		reason = "the candidate's log is behind its own"
	case isOtherDirectory:
		reason = "the candidate has asked a voter with another directory (rule S22)"
	case durable.isNewVoter && row.LastOffset > 0:
		reason = "it has never had the log, and the candidate's is not empty (rule S22)"
	case !row.PreVote && !durable.binds(row.ReplicaEpoch, row.ReplicaId):
		reason = "that vote is not synced (rule S9)"
	default:
		reason = p.objectionOfCopy(positionOf(row))
	}
	if !p.require(unjustifiedQuorumStep, reason == "") {
		p.reportf(unjustifiedQuorumStep, "votes for node %d in epoch %d, although %s", row.ReplicaId, row.ReplicaEpoch, reason)
	}
}

func (p *Process) recordGrant(from *wire.Peer, m *protocol.VoteResponse) {
	if len(m.Topics) == 0 || len(m.Topics[0].Partitions) == 0 {
		return
	}
	s, row := &p.quorum, &m.Topics[0].Partitions[0]
	if row.VoteGranted && row.LeaderEpoch > s.grantedIn {
		s.grantedIn, s.grants = row.LeaderEpoch, nil
	}
	if row.VoteGranted && row.LeaderEpoch == s.grantedIn && !slices.Contains(s.grants, from) {
		s.grants = append(s.grants, from)
	}
}

// checkQuorumLeader checks that a new leader has received the votes of a majority.
func (p *Process) checkQuorumLeader() {
	s, q := &p.quorum, p.broker.Quorum()
	if q == nil || q.Leader() != p.broker.ID || q.Epoch() == s.ledEpoch {
		return
	}
	s.ledEpoch, s.votersEnd = q.Epoch(), 0
	votes, voters := 0, q.VoterSet()
	if s.grantedIn == s.ledEpoch {
		votes = len(s.grants)
	}
	isVoter := slices.ContainsFunc(voters, func(v raft.Voter) bool { return v.ID == p.broker.ID })
	if isVoter && p.journal.vote.binds(s.ledEpoch, p.broker.ID) {
		votes++
	}
	if !p.require(unjustifiedQuorumStep, votes > len(voters)/2) {
		p.reportf(unjustifiedQuorumStep, "leads the metadata quorum in epoch %d with the synced votes of %d of %d voters",
			s.ledEpoch, votes, len(voters))
	}
}

// checkControlBatch checks a control batch that the active controller appends, before it takes effect.
func (p *Process) checkControlBatch(batch []byte, h *record.Header) {
	_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		if kind, err := protocol.ControlType(r.Key); err == nil && kind == protocol.ControlVotersRecord {
			if m, err := protocol.DecodeControl(kind, r.Value, 0); err == nil {
				p.checkVoterChange(m.(*protocol.VotersRecord), h.EndOffset())
			}
		}
		return nil
	})
}

func (p *Process) checkVoterChange(next *protocol.VotersRecord, end record.Offset) {
	q, kept := p.broker.Quorum(), 0
	for _, v := range next.Voters {
		if slices.ContainsFunc(q.VoterSet(), func(old raft.Voter) bool { return old.ID == v.VoterId }) {
			kept++
		}
	}
	changes := len(next.Voters) + len(q.VoterSet()) - 2*kept
	if changes == 0 { // it records addresses or directories
		return
	}
	committed, isEstablished := q.Committed()
	if !p.require(unjustifiedQuorumStep, changes == 1 && isEstablished && committed >= p.quorum.votersEnd) {
		p.reportf(unjustifiedQuorumStep,
			"changes %d voters with the metadata committed up to offset %d; its previous change ends at %d (rule S21)",
			changes, committed, p.quorum.votersEnd)
	}
	p.quorum.votersEnd = end
}

// OnMetadataCommitted must be called before the process applies a committed metadata batch.
func (p *Process) OnMetadataCommitted(batch []byte) {
	h, err := record.ParseHeader(batch)
	log := p.broker.Log(view.MetadataKey)
	if err == nil && log != nil && !p.require(unjustifiedQuorumStep, h.EndOffset() <= log.DurableEnd()) {
		p.reportf(unjustifiedQuorumStep, "applies the metadata up to offset %d, but has synced it only up to %d (rule S9)",
			h.EndOffset(), log.DurableEnd())
	}
}
