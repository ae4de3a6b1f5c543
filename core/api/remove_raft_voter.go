package api

import "barnabas/core/protocol"

// RemoveRaftVoter removes a node from the voters of the metadata quorum. See quorum.RemoveVoter.
//
// Key 81, version 0 (flexible).

func decideRemoveRaftVoter(s ActiveController, m *protocol.RemoveRaftVoterRequest, done func(*protocol.RemoveRaftVoterResponse)) {
	s.Quorum().RemoveVoter(m, done)
}

func rejectRemoveRaftVoter(_ *protocol.RemoveRaftVoterRequest, err error) *protocol.RemoveRaftVoterResponse {
	response := protocol.NewRemoveRaftVoterResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}
