package quorum

import (
	"encoding/binary"
	"fmt"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// electionStore tracks writes of the election state, and defers messages until the state is durable
// (rule S9).
type electionStore struct {
	written         raft.State
	writtenSequence uint64 // sequence number of the last state submitted to the journal
	durableSequence uint64 // sequence number of the last durable state
	deferred        []deferredSend
}

// deferredSend is a request or response that is sent once a given state is durable.
type deferredSend struct {
	sequence uint64
	send     func()
}

// persistElectionState writes the node's state if it has changed.
func (q *Quorum) persistElectionState() {
	state := q.node.State()
	if state == q.election.written || q.isShutDown() {
		return
	}
	if written := q.election.written; state.Epoch == written.Epoch && written.VotedID != raft.NoVoter {
		assert.Equal(state.VotedID, written.VotedID, LogName, "a vote must not change within its epoch")
	} else if state.Epoch >= 0 { // a peer can make the epoch overflow
		assert.AtLeast(state.Epoch, written.Epoch, LogName, "the quorum epoch must not decrease")
	}
	q.election.written = state
	if mutant.On(mutant.VotesInMemory) {
		q.node.OnPersisted(state)
		return
	}
	q.election.writtenSequence++
	sequence := q.election.writtenSequence
	q.directory.Vote(q.encodeElectionState(state), func() {
		q.election.durableSequence = sequence
		for len(q.election.deferred) > 0 && q.election.deferred[0].sequence <= sequence {
			h := q.election.deferred[0]
			q.election.deferred = q.election.deferred[1:]
			h.send()
		}
		q.node.OnPersisted(state)
		q.processNodeOutput()
	})
}

// storedVoters is the voter set as kept in the journal, for when the log no longer contains it.
type storedVoters struct {
	known  bool
	voters []int32
}

// encodeElectionState returns the journal's encoding of a state. Once the log has been trimmed, the
// voters follow it: a uint16 count and an int32 for each ID.
func (q *Quorum) encodeElectionState(s raft.State) []byte {
	p := s.Encode()
	if !q.storedVoters.known {
		return p
	}
	ids := q.storedVoters.voters
	p = binary.BigEndian.AppendUint16(p, uint16(len(ids)))
	for _, id := range ids {
		p = binary.BigEndian.AppendUint32(p, uint32(id))
	}
	return p
}

// decodeElectionState is the inverse of encodeElectionState.
func decodeElectionState(p []byte) (s raft.State, m storedVoters, err error) {
	state, rest := p, []byte(nil)
	if len(p) > raft.StateBytes {
		state, rest = p[:raft.StateBytes], p[raft.StateBytes:]
	}
	if s, err = raft.Decode(state); err != nil || len(rest) == 0 {
		return s, m, err
	}
	if len(rest) < 2 || len(rest) != 2+4*int(binary.BigEndian.Uint16(rest)) {
		return s, m, fmt.Errorf("quorum state of %d bytes has a malformed voter list", len(p))
	}
	m.known = true
	for rest = rest[2:]; len(rest) > 0; rest = rest[4:] {
		m.voters = append(m.voters, int32(binary.BigEndian.Uint32(rest)))
	}
	return s, m, nil
}

// persistVoters writes the voter set to the journal. Call it before anything that trims the log.
func (q *Quorum) persistVoters() {
	if ids := q.voterHistory.current().voterIDs(); !q.storedVoters.known || !slices.Equal(ids, q.storedVoters.voters) {
		q.storedVoters = storedVoters{true, ids}
		q.directory.Vote(q.encodeElectionState(q.election.written), nil)
	}
}

// awaitVotersStored makes the voter set durable, or the fact that it is not known yet. It precedes
// storing a leader's snapshot, which before kraft.version=1 lists no voters: a process that found
// only the snapshot would take them from its config.
func (q *Quorum) awaitVotersStored(t *task.Task) {
	var ids []int32
	if e := q.voterHistory.current(); !e.fromConfig {
		ids = e.voterIDs()
	}
	if q.storedVoters.known && slices.Equal(ids, q.storedVoters.voters) {
		return
	}
	q.storedVoters = storedVoters{true, ids}
	stored := task.NewSignal(q.env.Loop)
	q.directory.Vote(q.encodeElectionState(q.election.written), stored.Raise)
	stored.Wait(t, task.Never)
}

// isDurable reports whether the latest election state is durable.
func (v *electionStore) isDurable() bool { return v.durableSequence == v.writtenSequence }

// whenDurable calls send once the current election state is durable.
func (q *Quorum) whenDurable(send func()) {
	if q.election.isDurable() {
		send()
		return
	}
	q.election.deferred = append(q.election.deferred, deferredSend{q.election.writtenSequence, send})
}

// QuorumStateOf converts the journal's encoding of the election state to the contents of Kafka's
// quorum-state file. Errors: the encoding is invalid.
func QuorumStateOf(vote []byte) (storage.QuorumState, error) {
	s, _, err := decodeElectionState(vote)
	return storage.QuorumState{
		LeaderID: s.LeaderID, LeaderEpoch: record.LeaderEpoch(s.Epoch), VotedID: s.VotedID, VotedDirectory: s.VotedDirectory,
	}, err
}

// EncodeQuorumState is the inverse of QuorumStateOf.
func EncodeQuorumState(s storage.QuorumState) []byte {
	return raft.State{
		Epoch: int32(s.LeaderEpoch), LeaderID: s.LeaderID, VotedID: s.VotedID, VotedDirectory: s.VotedDirectory,
	}.Encode()
}
