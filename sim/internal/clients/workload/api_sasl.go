package workload

import (
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
)

// saslHandshake and saslAuthenticate try to authenticate on a listener without SASL, which must
// fail.
func (a *apiChecker) saslHandshake() {
	a.send(&protocol.SaslHandshakeRequest{Mechanism: "PLAIN"}, 0, func(response protocol.Message, _ int16) {
		a.expect(response.(*protocol.SaslHandshakeResponse).ErrorCode, protocol.ErrIllegalSaslState)
	})
}

func (a *apiChecker) saslAuthenticate() {
	request := &protocol.SaslAuthenticateRequest{AuthBytes: []byte("\x00nobody\x00secret")}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expect(response.(*protocol.SaslAuthenticateResponse).ErrorCode, protocol.ErrIllegalSaslState)
	})
}

// alterScramCredentials tries to delete a user that does not exist.
func (a *apiChecker) alterScramCredentials() {
	request := protocol.NewAlterUserScramCredentialsRequest()
	request.Deletions = []protocol.ScramCredentialDeletion{{Name: "nobody", Mechanism: 1}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.AlterUserScramCredentialsResponse)
		if len(got.Results) != 1 || got.Results[0].User != "nobody" {
			a.failf("got %s, want only the requested user", violation.Outline(got.Results))
			return
		}
		a.expectChange(got.Results[0].ErrorCode, protocol.ErrResourceNotFound)
	})
}
