package api

import "barnabas/core/protocol"

// AddRaftVoter adds a node to the voters of the metadata quorum. See quorum.AddVoter.
//
// Key 80, versions 0–1 (flexible).

func decideAddRaftVoter(s ActiveController, m *protocol.AddRaftVoterRequest, done func(*protocol.AddRaftVoterResponse)) {
	s.Quorum().AddVoter(m, done)
}

func rejectAddRaftVoter(_ *protocol.AddRaftVoterRequest, err error) *protocol.AddRaftVoterResponse {
	response := protocol.NewAddRaftVoterResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}
