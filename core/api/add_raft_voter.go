package api

import "barnabas/core/protocol"

// Key 80, versions 0–1 (flexible). The leader of the voters has a node vote on the metadata, see quorum.AddVoter.

func decideAddRaftVoter(s ActiveController, m *protocol.AddRaftVoterRequest, done func(*protocol.AddRaftVoterResponse)) {
	s.Quorum().AddVoter(m, done)
}

func rejectAddRaftVoter(_ *protocol.AddRaftVoterRequest, err error) *protocol.AddRaftVoterResponse {
	response := protocol.NewAddRaftVoterResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}
