package quorum

import (
	"encoding/binary"
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// votes is the node's state on its way to the disk, and what may not leave before it is there (rule S9).
type votes struct {
	written  raft.State
	sequence uint64 // of the last state that was written
	durable  uint64 // of the last one that is durable
	held     []held
}

// held is a request or an answer that leaves when a state is durable.
type held struct {
	sequence uint64
	send     func()
}

// writeVote writes the node's state if it has changed.
func (q *Quorum) writeVote() {
	state := q.node.State()
	if state == q.votes.written || q.isOver() {
		return
	}
	q.votes.written = state
	if mutant.On(mutant.VotesInMemory) {
		q.node.Persisted(state)
		return
	}
	q.votes.sequence++
	sequence := q.votes.sequence
	q.directory.Vote(q.encodeVote(state), func() {
		q.votes.durable = sequence
		for len(q.votes.held) > 0 && q.votes.held[0].sequence <= sequence {
			h := q.votes.held[0]
			q.votes.held = q.votes.held[1:]
			h.send()
		}
		q.node.Persisted(state)
		q.after()
	})
}

// membership is what a node remembers of who votes when its log does not say so any more.
type membership struct {
	known  bool
	voters []int32
}

// encodeVote returns a state as the journal keeps it. When the log was cut, who votes follows: number uint16, each id int32.
func (q *Quorum) encodeVote(s raft.State) []byte {
	p := s.Encode()
	if !q.remembered.known {
		return p
	}
	ids := q.remembered.voters
	p = binary.BigEndian.AppendUint16(p, uint16(len(ids)))
	for _, id := range ids {
		p = binary.BigEndian.AppendUint32(p, uint32(id))
	}
	return p
}

// decodeVote is the reverse.
func decodeVote(p []byte) (s raft.State, m membership, err error) {
	state, rest := p, []byte(nil)
	if len(p) > raft.StateBytes {
		state, rest = p[:raft.StateBytes], p[raft.StateBytes:]
	}
	if s, err = raft.Decode(state); err != nil || len(rest) == 0 {
		return s, m, err
	}
	if len(rest) < 2 || len(rest) != 2+4*int(binary.BigEndian.Uint16(rest)) {
		return s, m, fmt.Errorf("quorum state of %d bytes does not say who votes", len(p))
	}
	m.known = true
	for rest = rest[2:]; len(rest) > 0; rest = rest[4:] {
		m.voters = append(m.voters, int32(binary.BigEndian.Uint32(rest)))
	}
	return s, m, nil
}

// remember has who votes stand in the journal, before anything that cuts the log.
func (q *Quorum) remember() {
	if ids := q.constitution.now().members(); !q.remembered.known || !slices.Equal(ids, q.remembered.voters) {
		q.remembered = membership{true, ids}
		q.directory.Vote(q.encodeVote(q.votes.written), nil)
	}
}

// areDurable says whether everything this node has decided on is durable.
func (v *votes) areDurable() bool { return v.durable == v.sequence }

// whenDurable calls send when what the node has decided on is durable.
func (q *Quorum) whenDurable(send func()) {
	if q.votes.areDurable() {
		send()
		return
	}
	q.votes.held = append(q.votes.held, held{q.votes.sequence, send})
}

// VoteToFile returns what Kafka's quorum-state says of a vote in the form that the journal keeps.
// Errors: it is none.
func VoteToFile(vote []byte) (storage.QuorumState, error) {
	s, _, err := decodeVote(vote)
	return storage.QuorumState{
		LeaderID: s.LeaderID, LeaderEpoch: record.LeaderEpoch(s.Epoch), VotedID: s.VotedID, VotedDirectory: s.VotedDirectory,
	}, err
}

// VoteFromFile is the reverse of VoteToFile.
func VoteFromFile(s storage.QuorumState) []byte {
	return raft.State{
		Epoch: int32(s.LeaderEpoch), LeaderID: s.LeaderID, VotedID: s.VotedID, VotedDirectory: s.VotedDirectory,
	}.Encode()
}
