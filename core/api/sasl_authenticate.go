package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// saslAuthenticate rejects a token that arrives on a listener without SASL or outside an exchange.
// The connection handles valid ones itself (core/wire/sasl_server.go).
//
// Key 36, versions 0–2 (flexible from 2).
func (h *Handlers) saslAuthenticate(r *wire.Request, _ *protocol.SaslAuthenticateRequest) {
	h.reject(r, protocol.ErrIllegalSaslState)
}
