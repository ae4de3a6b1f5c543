package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// saslHandshake rejects a handshake that arrives on a listener without SASL or in the wrong state.
// The connection handles valid ones itself (core/wire/sasl_server.go).
//
// Key 17, versions 0–1.
func (h *Handlers) saslHandshake(r *wire.Request, _ *protocol.SaslHandshakeRequest) {
	h.reject(r, protocol.ErrIllegalSaslState)
}
