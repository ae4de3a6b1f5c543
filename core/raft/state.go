package raft

import (
	"encoding/binary"
	"fmt"

	"barnabas/core/protocol"
)

// NoVoter is the id of nobody.
const NoVoter int32 = -1

// State is what a voter must remember: it is written whole, and durable before anybody hears of it (rules S9, J8).
type State struct {
	Epoch          int32
	LeaderID       int32
	VotedID        int32
	VotedDirectory protocol.UUID
	// IsNewVoter says that this voter has never had the log. It may be a voter that lost its disk, and with it committed records and the
	// votes it gave. So it does not help anybody to lead who has records, until it has copied the log from a leader, or knows that
	// all voters had nothing when it voted.
	IsNewVoter bool
}

// Initial returns the state of a voter that has never voted.
func Initial() State { return State{LeaderID: NoVoter, VotedID: NoVoter} }

const (
	stateVersion         = 1
	stateVersionNewVoter = 2 // the same, of a voter that is new
)

// StateBytes is how many bytes Encode returns.
const StateBytes = 2 + 4 + 4 + 4 + 16

// Encode returns the state as the journal keeps it: version, epoch, leader, voted id, voted directory.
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

// Decode reads what Encode wrote; nil is the initial state.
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
		return State{}, fmt.Errorf("quorum state has epoch %d", s.Epoch)
	}
	return s, nil
}
