package api

import (
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// decideExpireToken sets a token's expiry time, or removes the token if the period is negative.
//
// Key 40, versions 1–2 (flexible from 2).
//
//   - Only the owner and the renewers may expire a token.
//   - Unlike in Kafka, sessions that would outlive the token are closed, on all unfenced brokers
//     before the response is sent.
func decideExpireToken(
	s ActiveController, requester security.Principal, m *protocol.ExpireDelegationTokenRequest,
	done func(*protocol.ExpireDelegationTokenResponse),
) {
	records, expiry, err := s.Controller().ExpireToken(m, requester, s.Env().Clock.Wall())
	commitTokenChange(s, records, err, func(code protocol.Error) {
		done(&protocol.ExpireDelegationTokenResponse{ErrorCode: code, ExpiryTimestampMs: expiry})
	})
}
