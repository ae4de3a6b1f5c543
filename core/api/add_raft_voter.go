package api

import "barnabas/core/protocol"

// Key 80, versions 0–1 (flexible). The leader of the voters has a node vote on the metadata, see quorum.AddVoter.

func decideAddRaftVoter(s Seat, m *protocol.AddRaftVoterRequest, done func(*protocol.AddRaftVoterResponse)) {
	s.Quorum().AddVoter(m, done)
}

func rejectAddRaftVoter(_ *protocol.AddRaftVoterRequest, err error) *protocol.AddRaftVoterResponse {
	answer := protocol.NewAddRaftVoterResponse()
	answer.ErrorCode, answer.ErrorMessage = errorCode(err)
	return answer
}
