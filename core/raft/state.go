package raft

import (
	"encoding/binary"
	"fmt"

	"barnabas/core/protocol"
)

// NoVoter is the ID used when there is no leader or no vote.
const NoVoter int32 = -1

// State is a voter's persistent election state. It is written atomically, and is durable before a
// vote or a request reflects it (rules S9, J8). A fetch response may name an epoch that is not yet
// durable.
type State struct {
	Epoch          int32
	LeaderID       int32
	VotedID        int32
	VotedDirectory protocol.UUID
	// IsNewVoter means that this voter has never had the log. It may have lost its disk, and with
	// it committed records and earlier votes. It therefore votes for no candidate with a nonempty
	// log until it has caught up with a leader, or knows that all logs were empty when it voted.
	IsNewVoter bool
}

// Initial returns the state of a voter that has never voted.
func Initial() State { return State{LeaderID: NoVoter, VotedID: NoVoter} }

const (
	stateVersion         = 1
	stateVersionNewVoter = 2 // same layout, with IsNewVoter set
)

// StateBytes is the size of an encoded State.
const StateBytes = 2 + 4 + 4 + 4 + 16

// Encode returns the journal's encoding of the state: version, epoch, leader, voted ID, voted
// directory.
func (s State) Encode() []byte {
	version := uint16(stateVersion)
	if s.IsNewVoter {
		version = stateVersionNewVoter
	}
	p := binary.BigEndian.AppendUint16(make([]byte, 0, StateBytes), version)
	p = binary.BigEndian.AppendUint32(p, uint32(s.Epoch))
	p = binary.BigEndian.AppendUint32(p, uint32(s.LeaderID))
	p = binary.BigEndian.AppendUint32(p, uint32(s.VotedID))
	return append(p, s.VotedDirectory[:]...)
}

// Decode is the inverse of Encode. nil decodes to the initial state.
func Decode(p []byte) (State, error) {
	if p == nil {
		return Initial(), nil
	}
	if len(p) != StateBytes || binary.BigEndian.Uint16(p) != stateVersion && binary.BigEndian.Uint16(p) != stateVersionNewVoter {
		return State{}, fmt.Errorf("quorum state of %d bytes is not of version %d or %d", len(p), stateVersion, stateVersionNewVoter)
	}
	s := State{
		Epoch: int32(binary.BigEndian.Uint32(p[2:])), LeaderID: int32(binary.BigEndian.Uint32(p[6:])),
		VotedID: int32(binary.BigEndian.Uint32(p[10:])), VotedDirectory: protocol.UUID(p[14:]),
		IsNewVoter: binary.BigEndian.Uint16(p) == stateVersionNewVoter,
	}
	if s.Epoch < 0 {
		return State{}, fmt.Errorf("quorum state has an invalid epoch %d", s.Epoch)
	}
	return s, nil
}
