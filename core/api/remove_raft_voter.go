package api

import "barnabas/core/protocol"

// Key 81, version 0 (flexible). The leader of the voters has a node vote no more, see quorum.RemoveVoter.

func decideRemoveRaftVoter(s ActiveController, m *protocol.RemoveRaftVoterRequest, done func(*protocol.RemoveRaftVoterResponse)) {
	s.Quorum().RemoveVoter(m, done)
}

func rejectRemoveRaftVoter(_ *protocol.RemoveRaftVoterRequest, err error) *protocol.RemoveRaftVoterResponse {
	response := protocol.NewRemoveRaftVoterResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}
