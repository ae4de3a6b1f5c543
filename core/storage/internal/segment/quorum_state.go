package segment

import (
	"fmt"

	"barnabas/core/record"
)

// QuorumState is a Raft voter's persistent state.
type QuorumState struct {
	LeaderID       int32 // −1: unknown
	LeaderEpoch    record.LeaderEpoch
	VotedID        int32    // −1: none
	VotedDirectory [16]byte // directory ID of the candidate it voted for; all zeros if none or unknown
}

// EncodeQuorumState returns the contents of quorum-state in data version 1, as used with
// kraft.version 1.
func EncodeQuorumState(s QuorumState) []byte {
	return fmt.Appendf(nil, `{"leaderId":%d,"leaderEpoch":%d,"votedId":%d,"votedDirectoryId":"%s","data_version":1}`,
		s.LeaderID, s.LeaderEpoch, s.VotedID, encodeID(s.VotedDirectory))
}

// DecodeQuorumState decodes quorum-state in data version 0 or 1. Version 0 has no directory IDs,
// and its voter list is ignored. Errors: ErrInvalid, ErrVersion.
func DecodeQuorumState(p []byte) (QuorumState, error) {
	s, err := decodeQuorumState(string(p))
	if err != nil {
		return QuorumState{}, fmt.Errorf("%s: %w", QuorumStateFile, err)
	}
	return s, nil
}

func decodeQuorumState(text string) (s QuorumState, err error) {
	fields, err := parseJSONObject(text)
	if err != nil {
		return s, err
	}
	version, err := fields.number("data_version", 16)
	if err != nil {
		return s, err
	}
	if version < 0 || version > 1 {
		return s, fmt.Errorf("%w: %d", ErrVersion, version)
	}
	if s.LeaderID, err = fields.int32AtLeast("leaderId", -1); err != nil {
		return s, err
	}
	epoch, err := fields.int32AtLeast("leaderEpoch", 0)
	if err != nil {
		return s, err
	}
	s.LeaderEpoch = record.LeaderEpoch(epoch)
	if s.VotedID, err = fields.int32AtLeast("votedId", -1); err != nil {
		return s, err
	}
	if version == 1 {
		s.VotedDirectory, err = fields.id("votedDirectoryId")
	}
	return s, err
}
