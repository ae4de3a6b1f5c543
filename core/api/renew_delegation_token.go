package api

import (
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// decideRenewToken sets a token's expiry time to at most delegation.token.expiry.time.ms from now.
//
// Key 39, versions 1–2 (flexible from 2).
//
//   - Only the owner and the renewers may renew a token, and not beyond its maximum lifetime.
func decideRenewToken(
	s ActiveController, requester security.Principal, m *protocol.RenewDelegationTokenRequest,
	done func(*protocol.RenewDelegationTokenResponse),
) {
	records, expiry, err := s.Controller().RenewToken(m, requester, s.Env().Clock.Wall())
	commitTokenChange(s, records, err, func(code protocol.Error) {
		done(&protocol.RenewDelegationTokenResponse{ErrorCode: code, ExpiryTimestampMs: expiry})
	})
}
